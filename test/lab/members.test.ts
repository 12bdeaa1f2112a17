import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe } from 'vitest';
import { historyFolder } from '../../src/run/history.ts';
import { clearSite, makeSite, PLANES, type Site, SPARE } from '../gameday/site.ts';
import { TESTED_LATER } from '../thorough.ts';
import { gameDayTests } from './members/gameday.ts';
import { nodesTests } from './members/nodes.ts';
import { turnsTests } from './members/turns.ts';

/* One cluster of three control planes and a worker. Creating it takes minutes, so these tests share it. They run in this order. */

const NAME = 'test-members';
const NODES = [...PLANES, 'worker-0'];

let site: Site | undefined;
const made = (): Site => {
  if (site === undefined) throw new Error('there is no cluster');
  return site;
};

beforeAll(async () => {
  site = await makeSite(NAME, 'host: { reboot: when-needed, unattended: nothing } # by the sea\n', '1.36', {
    nodes: NODES,
    hosts: [...NODES, SPARE],
    // `node replace` tests this cluster later.
    flags: TESTED_LATER,
  });
  await site.kube('create configmap kept --from-literal=word=kept');
});

afterAll(async () => {
  if (site === undefined) return;
  await clearSite(site);
  for (const path of [site.place.dir, join(historyFolder(NAME), '..')])
    rmSync(path, { recursive: true, force: true });
});

describe('a game day', () => gameDayTests(made));
describe('changes with downtime', () => turnsTests(made));
describe('nodes that leave and join', () => nodesTests(made));
