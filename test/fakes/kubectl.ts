/**
 * A `kubectl` that answers from a list of objects, and notes every call. It knows what the commands
 * for Kubernetes ask for, and refuses the rest.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import type { Kubectl } from '../../cli/kubectl/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';

interface FakeObject {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
}

export class FakeKubectl implements Kubectl {
  objects: readonly FakeObject[];
  readonly calls: (readonly string[])[] = [];
  /** What a command prints that is not `get`, by its first word. */
  readonly answers = new Map<string, string | CommandError>();
  /** The shell command that runs instead of a started one. */
  started = 'exit 0';

  constructor(objects: readonly FakeObject[]) {
    this.objects = objects;
  }

  async run(args: readonly string[]): Promise<string> {
    this.calls.push(args);
    const [verb = '', what = ''] = args;
    const answer = this.answers.get(`${verb} ${what}`) ?? this.answers.get(verb);
    if (answer instanceof CommandError) throw answer;
    if (answer !== undefined) return answer;
    if (verb !== 'get') return '';
    const found = this.#find(what, args);
    const [, , name] = args;
    if (name === undefined || name.startsWith('-')) return JSON.stringify({ items: found });
    const one = found.find(({ metadata }) => metadata.name === name);
    if (one === undefined) throw new CommandError('NotFound', `${what} "${name}" not found`);
    return JSON.stringify(one);
  }

  start(args: readonly string[]): ChildProcess {
    this.calls.push(args);
    return spawn('/bin/sh', ['-c', this.started], { stdio: ['ignore', 'pipe', 'pipe'] });
  }

  hint(command: string): string {
    return `kubectl gantry ${command}`;
  }

  /** The calls that change something, each as one line. */
  get changes(): readonly string[] {
    return this.calls
      .filter(([verb = '']) => ['annotate', 'patch', 'scale'].includes(verb))
      .map((args) => args.join(' '));
  }

  #find(plurals: string, args: readonly string[]): readonly FakeObject[] {
    const wanted = plurals.split(',').map((plural) => plural.split('.', 1)[0]);
    const selector = args.find((word) => word.startsWith('--selector='))?.slice(11) ?? '';
    const labels = selector === '' ? [] : selector.split(',').map((part) => part.split('='));
    return this.objects.filter(
      ({ kind, metadata }) =>
        wanted.includes(`${kind.toLowerCase()}s`) &&
        labels.every(([name = '', value]) => metadata.labels?.[name] === value),
    );
  }
}
