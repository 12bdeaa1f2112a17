import { readCluster } from '../../config/load.ts';
import { asText } from '../../config/text/text.ts';
import { type Initial, initialText, suggestNodeName } from '../../config/edit/write.ts';
import { type Problem, Problems } from '../../model/problem.ts';
import type { Alias } from '../../ssh/aliases.ts';
import { nodeNameOf, withFacts } from './found.ts';
import { type HostArgument, parseHost } from '../arguments/host.ts';
import type { HostCheck } from './meet.ts';
import {
  hostQuestion,
  nameQuestion,
  nodeQuestion,
  otherHostQuestion,
  pluginQuestion,
  proposedPlugin,
  type Question,
  SKIP_CHECK,
  versionQuestion,
} from './questions.ts';

/** The values that are known before the first question. */
export interface KnownValues {
  /** The name of the new file, for messages. */
  readonly file: string;
  /** ISO 8601. Written next to the facts of the host. */
  readonly today: string;
  /** The default name of the cluster. */
  readonly suggested: string;
  readonly name?: string;
  readonly hosts: readonly HostArgument[];
  /** The node's name. */
  readonly node?: string;
  readonly user?: string;
  readonly kubernetes?: string;
  readonly plugin?: string;
  readonly sshConfig?: string;
  readonly lab?: string;
}

/** The user and the hosts. Tests replace both. */
export interface InterviewIO {
  /** Whether questions can be asked. If not, the defaults are used. */
  readonly asks: boolean;
  /** Returns the answer as typed. Throws at the end of input. */
  readonly ask: (question: Question) => Promise<string>;
  /** Says why an answer is not valid. */
  readonly refuse: (problem: Pick<Problem, 'summary' | 'why'>) => void;
  /** The hosts to choose from. */
  readonly aliases: () => Promise<readonly Alias[]>;
  readonly check: (host: HostArgument) => Promise<HostCheck>;
}

/** The values for the new cluster.yaml, and the result of the check of the host. */
export interface InterviewResult {
  readonly initial: Initial;
  readonly checked: HostCheck;
}

/** At most this many hosts from ssh_config are offered, so that one digit selects them. */
const MOST_OFFERED = 9;

/** A placeholder until the host is known. Its address is reserved for documentation (RFC 5737). */
const PLACEHOLDER_HOST: HostArgument = { address: '192.0.2.1' };

/** A cluster.yaml with the values so far. It is parsed after every answer, to validate the answer. */
function initialOf(given: KnownValues, hosts: readonly HostArgument[]): Initial {
  const [first] = hosts;
  const user = first?.user ?? given.user;
  const ssh = {
    ...(user === undefined ? {} : { user }),
    ...(first?.port === undefined ? {} : { port: first.port }),
    ...(given.sshConfig === undefined ? {} : { config: given.sshConfig }),
  };
  const names: string[] = [];
  for (const { name } of hosts)
    names.push(
      name ?? (names.length === 0 ? given.node : undefined) ?? suggestNodeName('control-plane', names),
    );
  return {
    name: given.name ?? given.suggested,
    nodes: hosts.map(({ address }, i) => ({ name: names[i] ?? '', address, role: 'control-plane' })),
    ...(given.kubernetes === undefined ? {} : { kubernetes: given.kubernetes }),
    network: { plugin: given.plugin ?? proposedPlugin(given.lab) },
    ...(given.lab === undefined ? {} : { lab: given.lab }),
    ssh,
  };
}

/** The same question without its explanation. */
function again({ prompt, proposal }: Question): Question {
  return { prompt, ...(proposal === undefined ? {} : { proposal }) };
}

/** The errors in the file that these values would give. */
function problemsOf(given: KnownValues, hosts: readonly HostArgument[]): readonly Problem[] {
  try {
    readCluster(asText(given.file, initialText(initialOf(given, hosts))));
    return [];
  } catch (error) {
    if (error instanceof Problems) return error.problems;
    throw error;
  }
}

/** Asks until the answer is valid. @param taken the values with this answer. */
type AskUntilValid = (
  question: Question,
  taken: (answer: string) => readonly [KnownValues, HostArgument],
) => Promise<string>;

/**
 * Asks for missing values, checks the host, and returns the values for a new cluster.yaml.
 * @throws Problems if the given values are invalid, before the first question.
 */
export async function interview(given: KnownValues, io: InterviewIO): Promise<InterviewResult> {
  const wrong = problemsOf(given, given.hosts.length === 0 ? [PLACEHOLDER_HOST] : given.hosts);
  if (wrong.length > 0) throw new Problems(wrong);

  const askUntilValid: AskUntilValid = async (question, taken) => {
    for (let asked = question; ; asked = again(question)) {
      const answer = (io.asks ? await io.ask(asked) : '') || question.proposal;
      if (answer === undefined) {
        io.refuse({ summary: 'there is no default, so this needs an answer' });
        continue;
      }
      const [values, host] = taken(answer);
      const [problem] = problemsOf(values, [host]);
      if (problem === undefined) return answer;
      const summary = problem.summary.replace(/^(nodes\[0\]|network|ssh)\./, '');
      io.refuse({ ...(problem.why === undefined ? {} : { why: problem.why }), summary });
    }
  };

  const name =
    given.name ??
    (await askUntilValid(nameQuestion(given.suggested), (answer) => [
      { ...given, name: answer },
      PLACEHOLDER_HOST,
    ]));
  const known: KnownValues = { ...given, name };
  const { host, checked } = await askAndCheckHost(known, io, askUntilValid);
  const hostname = checked.is === 'read' ? nodeNameOf(checked.facts) : undefined;
  const node =
    host.name ??
    given.node ??
    (await askUntilValid(nodeQuestion(hostname), (answer) => [known, { ...host, name: answer }]));
  const kubernetes =
    given.kubernetes ??
    (await askUntilValid(versionQuestion(), (answer) => [{ ...known, kubernetes: answer }, host]));
  const plugin =
    given.plugin ??
    (io.asks
      ? await askUntilValid(pluginQuestion(given.lab), (answer) => [
          { ...known, kubernetes, plugin: answer },
          host,
        ])
      : undefined);
  const all: KnownValues = { ...known, kubernetes, ...(plugin === undefined ? {} : { plugin }) };
  const initial = initialOf(all, [{ ...host, name: node }]);
  return { initial: withFacts(initial, checked, given.today), checked };
}

/** Asks for the host and checks it. If the check fails, the user can enter it again or choose another host. */
async function askAndCheckHost(
  given: KnownValues,
  io: InterviewIO,
  askUntilValid: AskUntilValid,
): Promise<{ readonly host: HostArgument; readonly checked: HostCheck }> {
  const aliases = given.hosts.length === 0 && io.asks ? (await io.aliases()).slice(0, MOST_OFFERED) : [];
  const meant = (answer: string): HostArgument =>
    parseHost(/^\d$/.test(answer) ? (aliases[Number(answer) - 1]?.name ?? answer) : answer);
  const ask = (question: Question): Promise<string> =>
    askUntilValid(question, (answer) => [given, answer === SKIP_CHECK ? PLACEHOLDER_HOST : meant(answer)]);
  let host = given.hosts[0] ?? meant(await ask(hostQuestion(aliases)));
  for (;;) {
    const checked = await io.check(host);
    if (checked.is !== 'unread' || !io.asks) return { host, checked };
    const other = await ask(otherHostQuestion(host.address));
    if (other === SKIP_CHECK) return { host, checked };
    host = meant(other);
  }
}
