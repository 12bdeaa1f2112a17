import { debianBase } from './base.ts';
import { imageCode, putImage } from './image.ts';
import type { Recipe } from './recipe.ts';

/** Returns the recipe for the stand-in for busybox, which storage and logging use. */
export function busyboxImage(debian: Recipe): Recipe {
  return {
    id: 'images-busybox',
    title: 'busybox image',
    inputs: { code: imageCode('busyboxImage.ts') },
    needs: [debian],
    seconds: 5,
    tools: [],
    async build({ out, scratch, of }) {
      await putImage(out, {
        name: 'docker.io/library/busybox:1.37.0',
        layers: [await debianBase(of(debian), scratch)],
        config: { Cmd: ['sh'] },
        from: 'the shell and the programs of Debian',
      });
    },
  };
}
