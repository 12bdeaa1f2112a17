import { addonsModule } from '../addons/programs.ts';
import { goRecipe } from '../go.ts';
import type { GoModule } from '../module.ts';
import type { Recipe } from '../recipe.ts';

/** The newest Rook that can be built from published modules. The API module of later versions is not available. */
export const ROOK = { path: 'github.com/rook/rook', version: '1.16.0' } as const;
export const LOCAL_PATH = { path: 'github.com/rancher/local-path-provisioner', version: '0.0.37' } as const;

const APIS = `${ROOK.path}/pkg/apis`;

/** The published API module is a day older than the release, and lacks three fields of the object gateway. */
const GATEWAY = `type GatewaySpec struct {
  RgwConfig map[string]string \`json:"-"\`
  RgwCommandFlags map[string]string \`json:"-"\`
  OpsLogSidecar *struct{ Resources v1.ResourceRequirements } \`json:"-"\``;

export const rookModule: GoModule = {
  name: 'rook',
  go: '1.23.0',
  require: { [ROOK.path]: `v${ROOK.version}` },
  like: `${ROOK.path}@v${ROOK.version}`,
  directives: [
    `replace ${APIS} => ./apis`,
    'replace k8s.io/client-go => k8s.io/client-go v0.32.0',
    'exclude github.com/kubernetes-incubator/external-storage v0.20.4-openstorage-rc2',
    'replace github.com/googleapis/gnostic => github.com/googleapis/gnostic v0.4.1',
    'replace github.com/kubernetes-incubator/external-storage => github.com/libopenstorage/external-storage v0.20.4-openstorage-rc3',
    'replace github.com/libopenstorage/secrets => github.com/rook/secrets v0.0.0-20240315053144-3195f6906937',
    'replace github.com/portworx/sched-ops => github.com/portworx/sched-ops v0.20.4-openstorage-rc3',
  ],
  packages: [`${ROOK.path}/cmd/rook`],
  files: { 'apis/go.mod': `module ${APIS}\n\ngo 1.23.0\n` },
  sources: ['ceph.rook.io', 'ceph.rook.io/v1'].map((folder) => ({
    module: `${APIS}@v0.0.0-20241216163035-3170ac6a0c58`,
    sum: 'h1:z7TkRb4D+XvXIGg4ClSjZw8gAPQcZg9zUSFfZ0pUcTY=',
    folder,
    into: `apis/${folder}`,
    without: [],
    instead: { 'type GatewaySpec struct {': GATEWAY },
  })),
};

/** It has the requirements of the other add-ons, so that client-go is compiled only once. */
export const localPathModule: GoModule = {
  name: 'local-path',
  go: addonsModule.go,
  require: { ...addonsModule.require, [LOCAL_PATH.path]: `v${LOCAL_PATH.version}` },
  packages: [LOCAL_PATH.path],
};

/** Returns the recipe for the operator of Rook. */
export function rook(): Recipe {
  return goRecipe({
    title: `Rook ${ROOK.version}`,
    module: rookModule,
    programs: { rook: `${ROOK.path}/cmd/rook` },
    set: { [`${ROOK.path}/pkg/version.Version`]: `v${ROOK.version}` },
    seconds: 150,
    packages: 1400,
  });
}

/** Returns the recipe for local-path-provisioner. */
export function localPath(): Recipe {
  return goRecipe({
    title: `local-path-provisioner ${LOCAL_PATH.version}`,
    module: localPathModule,
    programs: { 'local-path-provisioner': LOCAL_PATH.path },
    seconds: 60,
    packages: 700,
  });
}
