import { sh } from '../../../shell/sh.ts';
import type { OsFamily } from '../os-family.ts';
import { APT_CLUES, FETCH_CLUES } from './clues.ts';
import { damagedProgramsStep } from './damaged-programs.ts';
import { distributionPackage } from './distribution-package.ts';
import { download } from './download.ts';
import { finishInstallations } from './finish-installations.ts';
import { mainlineCheck, newerKernelSteps } from './kernel.ts';
import {
  downloadPackages,
  install,
  installFromDistribution,
  isPackagedFile,
  listDownloads,
  listInstalled,
  listPackages,
  packageStates,
  reinstall,
  uninstall,
} from './packages.ts';
import { REPOSITORY_FILES, UPDATE_FILES } from './places.ts';
import { aptProxySteps, downloadOptions } from './proxy.ts';
import { purgeSteps } from './purge-packages.ts';
import { readRepository } from './read-repository.ts';
import { REBOOT_REASONS } from './reboot-reasons.ts';
import { addRepository, indexStep } from './repositories.ts';
import { pauseApt, unattendedSteps, updateSteps } from './security-updates.ts';
import { signingKeys } from './signing-keys.ts';
import { aptSourcesCheck } from './sources-check.ts';
import { toolsCheck } from './tools-check.ts';
import { upgradeSteps } from './upgrade-packages.ts';

/** Debian and Ubuntu, with apt and dpkg. */
export const DEBIAN: OsFamily = {
  distributions: ['debian', 'ubuntu'],
  architecture: sh`dpkg --print-architecture`,

  install,
  downloadPackages,
  listDownloads,
  installFromDistribution,
  reinstall,
  remove: uninstall,
  hold: (names) => sh`apt-mark hold ${names}`,
  releaseHold: (names) => sh`apt-mark unhold ${names}`,
  packageStep: distributionPackage,

  packageStates,
  listPackages,
  listInstalled,
  isPackagedFile,

  repositoryFiles: REPOSITORY_FILES,
  addRepository,
  updateIndexes: indexStep,
  signingKeys,
  readRepository,

  download,
  downloadOptions,

  manuals: { install: 'man 8 apt-get', hold: 'man 8 apt-mark' },
  byHand: { install: 'apt-get install', reinstall: 'apt-get install --reinstall', remove: 'apt-get purge' },
  clues: { packages: APT_CLUES, download: FETCH_CLUES },
  diskUse: {
    downloads: { path: '/var/cache/apt/archives', holds: 'packages', room: 128, inodes: 100 },
    database: { path: '/var/lib/dpkg/info', holds: 'package scripts', room: 8, inodes: 200, runs: true },
  },
  updateFiles: Object.values(UPDATE_FILES),
  rebootReasons: REBOOT_REASONS,

  toolsCheck,
  kernelCheck: mainlineCheck,
  sourcesCheck: aptSourcesCheck,
  finishInstallations,
  proxySteps: aptProxySteps,
  upgradeSteps: (scene) => [
    pauseApt(),
    ...purgeSteps(scene),
    ...upgradeSteps(scene),
    ...newerKernelSteps(scene),
    ...updateSteps(scene),
  ],
  repairPrograms: damagedProgramsStep,
  securityUpdates: unattendedSteps,
};
