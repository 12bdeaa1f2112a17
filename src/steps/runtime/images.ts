import { type Shell, sh } from '../../shell/sh.ts';
import { IMAGE_CLUES } from '../base/clues.ts';
import { kubeadmImages, pluginImages } from '../base/kubeadm-images.ts';
import type { Scene } from '../base/phase.ts';
import type { Probe, Step } from '../base/step.ts';
import { runtimeFor } from './runtimes.ts';

/** `REFERENCE DIGEST`, one line for each image and tag on the node. */
const runtimeImages: Probe = {
  name: 'runtime_images',
  run: sh`
    timeout 20 crictl images -o json 2>/dev/null | awk '
      /"repoTags":/ { tagging = !/]/; next }
      /"repoDigests":/ { digesting = !/]/; next }
      /]/ { tagging = digesting = 0 }
      tagging { split($0, p, "\""); tags[++t] = p[2] }
      digesting { split($0, p, "\""); sub(/.*@/, "", p[2]); digests = digests " " p[2] }
      /"size":/ { for (i = 1; i <= t; i++) print tags[i] digests; t = 0; digests = "" }'`,
};

/** Prints `REFERENCE DIGEST` for each image of the control plane and the network plugin on the node, to be recorded in landfall.lock. */
export function digests({ cluster, lock }: Pick<Scene, 'cluster' | 'lock'>): Shell {
  return sh`
    have=$(${runtimeImages.run})
    { ${kubeadmImages({ cluster, lock }).run}; ${pluginImages(lock)}; } | while read -r image; do
      printf '%s\n' "$have" | grep -F -- "$image " | cut -d ' ' -f 1,2
    done`;
}

/** Pulls the images of the control plane before kubeadm needs them. */
export function imageSteps(scene: Scene): readonly Step[] {
  return [
    pulledImages(scene, {
      id: 'control-plane/images',
      title: 'Pull the control plane images',
      why: 'If an image cannot be pulled, this step shows the reason at once. Without it, kubeadm waits four minutes for the control plane and then fails. If landfall.lock contains the digest of an image, the image must have that digest.',
      after: ['runtime/answers'],
    }),
  ];
}

/**
 * Pulls images that kubeadm lists.
 * @param some a command that selects lines of that list; all of them if it is absent.
 */
export function pulledImages(
  scene: Scene,
  about: Pick<Step, 'id' | 'title' | 'why' | 'after'>,
  some?: Shell,
): Step {
  const { cluster, lock } = scene;
  const accepted = Object.entries(lock.images).map(([reference, digest]) => `${reference} ${digest}`);
  const selected = some === undefined ? sh`` : sh` | ${some}`;
  return {
    ...about,
    see: ['https://kubernetes.io/docs/reference/setup-tools/kubeadm/kubeadm-config/'],
    probes: [kubeadmImages({ cluster, lock }), runtimeImages],
    read: sh`
        have=$(printf '\n%s\n' "$(probe runtime_images)")
        needed=$(probe kubeadm_images${selected})
        line=\${have%"\${have#?}"}
        wrong=$(
          for image in $needed; do
            case $have in *"$line$image "*) ;; *) echo "$image is missing" ;; esac
          done
          for pair in ${accepted}; do
            image=\${pair% *} digest=\${pair#* }
            case $have in *"$line$image "*) ;; *) continue ;; esac
            has=\${have#*"$line$image "}; has=\${has%%"$line"*}
            case " $has " in *" $digest "*) ;; *) echo "$image $has, expected $digest" ;; esac
          done
        )
        if [ -z "$needed" ]; then echo 'kubeadm does not list its images'
        else echo "\${wrong:-all images are pulled}"; fi`,
    want: 'all images are pulled',
    // kubeadm config images pull pulls one image after another. Like kubeadm, this tries each image up to three times.
    make: sh`
        pull() {
          why=
          for attempt in 1 2 3; do
            if said=$(crictl pull "$1" 2>&1); then echo "$1"; return; fi
            # The runtime can refuse crictl while another pull renames a file. That must not hide the answer of the registry.
            case $said in *'validate service connection'*) why=\${why:-$said} ;; *) why=$said ;; esac
          done
          echo "$1: $why"
          return 1
        }
        pids=
        for image in $(${kubeadmImages({ cluster, lock }).run}${selected}); do
          pull "$image" &
          pids="$pids $!"
        done
        failed=
        for pid in $pids; do wait "$pid" || failed=yes; done
        # Without this, a power cut within the next half minute leaves images that look complete but have empty files.
        sync -f ${runtimeFor(scene).store}
        [ -z "$failed" ]`,
    clues: [
      {
        match: /, expected sha256:/,
        means:
          'the registry, or a mirror, has an image under this name that differs from the one in landfall.lock',
        try: 'stop and find out why the image changed; if the change is legitimate, remove the image from landfall.lock',
      },
      ...IMAGE_CLUES,
    ],
  };
}
