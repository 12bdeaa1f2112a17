import { join } from 'node:path';
import { layerOf, program, staticBase } from './base.ts';
import { goRecipe } from './go.ts';
import { imageCode, putImage } from './image.ts';
import type { GoModule } from './module.ts';
import type { Recipe } from './recipe.ts';

const PATH = 'sigs.k8s.io/kube-network-policies';
const VERSION = '0.8.0';
const NAME = `kube-network-policies-${VERSION}`;
const published = { module: `${PATH}@v${VERSION}`, sum: 'h1:dzecRNzdmg+VmHEQWTIjxnCgf412J+8CKHqbKgCiWkk=' };

/**
 * kube-network-policies, with one stand-in. Upstream sends packets to its queue with the `queue` statement of nftables, which the kernels of
 * small virtual machines lack. This build sends them to the same queue with the NFQUEUE target of iptables.
 */
export const networkPoliciesModule: GoModule = {
  name: NAME,
  go: '1.26.0',
  require: { [PATH]: `v${VERSION}` },
  like: published.module,
  packages: ['./netpol', `${PATH}/cmd`],
  sources: [
    {
      ...published,
      folder: 'cmd',
      into: 'netpol',
      without: [],
      instead: { [`${PATH}/pkg/`]: `landfall.invalid/depot/${NAME}/` },
    },
    {
      ...published,
      folder: 'pkg/networkpolicy',
      into: 'networkpolicy',
      without: ['queue.Flag = '],
      instead: {
        '"github.com/google/nftables/expr"':
          '"github.com/google/nftables/expr"; "github.com/google/nftables/xt"',
        '&expr.Queue{Num: uint16(c.config.QueueID)}':
          '&expr.Target{Name: "NFQUEUE", Rev: 3, Info: &xt.Unknown{byte(c.config.QueueID), 0, 1, 0, 0, 0, 0, 0}}',
        '&expr.Queue{Num: uint16(n.nfQueueID), Flag: expr.QueueFlagBypass}':
          '&expr.Target{Name: "NFQUEUE", Rev: 3, Info: &xt.Unknown{byte(n.nfQueueID), 0, 1, 0, 1, 0, 0, 0}}',
      },
    },
  ],
};

/** Returns the recipe for the image of kube-network-policies. */
export function networkPoliciesImage(debian: Recipe): Recipe {
  const programs = goRecipe({
    title: `kube-network-policies ${VERSION}`,
    module: networkPoliciesModule,
    programs: { netpol: './netpol' },
    seconds: 60,
    packages: 700,
  });
  return {
    id: `images-${NAME}`,
    title: 'kube-network-policies image',
    inputs: { code: imageCode('networkPolicies.ts') },
    needs: [debian, programs],
    seconds: 3,
    tools: [],
    async build({ out, scratch, of }) {
      const own = layerOf([await program('bin/netpol', join(of(programs), 'netpol'))]);
      await putImage(out, {
        name: `registry.k8s.io/networking/kube-network-policies:v${VERSION}`,
        layers: [await staticBase(of(debian), scratch), own],
        config: { Cmd: ['/bin/netpol'] },
        from: programs.title,
      });
    },
  };
}
