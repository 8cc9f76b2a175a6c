/**
 * Where the servers of a cluster listen: each has an address of its own. With the right to make
 * network namespaces, each host has one, joined by a bridge in another, and links can be bad.
 */
import { execFile, execFileSync } from 'node:child_process';
import { promisify } from 'node:util';
import { endLater } from '../processes/leftovers.ts';

export interface Host {
  readonly name: string;
  readonly address: string;
  /** The network namespace in which its process runs; by default that of the test. */
  readonly namespace?: string;
}

/** One direction between two hosts. */
export interface Link {
  readonly from: string;
  readonly to: string;
}

export interface Network extends Disposable {
  find(name: string): Host;
}

/**
 * All on this machine's loopback interface, which needs no rights and has no faults. Tests that
 * run at the same time need different subnets.
 */
export function loopback(names: readonly string[], subnet = '127.77.9'): Network {
  return {
    find: (name) => ({ name, address: `${subnet}.${names.indexOf(name) + 1}` }),
    [Symbol.dispose]: () => undefined,
  };
}

/** A soak and a campaign can run at the same time. */
const PREFIX = `gantry-chaos-${process.pid}-`;
const HUB = `${PREFIX}hub`;

function run(command: string): void {
  const [program = '', ...rest] = command.split(' ');
  execFileSync(program, rest, { stdio: ['ignore', 'ignore', 'pipe'] });
}

/** Replaces all rules of the packet filter of a host in one step. */
async function filter(name: string, rules: readonly string[]): Promise<void> {
  const done = promisify(execFile)('ip', [
    'netns',
    'exec',
    PREFIX + name,
    'iptables-restore',
    '-w',
  ]);
  done.child.stdin?.end(['*filter', ...rules, 'COMMIT', ''].join('\n'));
  await done;
}

export class Namespaces implements Network {
  readonly #names: readonly string[];
  readonly #made: string[] = [];
  readonly #filtered = new Set<string>();
  readonly #limited = new Set<string>();
  readonly #done = endLater(() => this.#remove());

  constructor(names: readonly string[]) {
    this.#names = names;
    try {
      this.#add(HUB);
      run(`ip -n ${HUB} link add bridge type bridge`);
      run(`ip -n ${HUB} link set bridge up`);
      for (const name of names) this.#join(this.find(name));
    } catch (error) {
      this[Symbol.dispose]();
      throw error;
    }
  }

  /** Why this user cannot make them, with all that the faults need. */
  static async findObstacle(): Promise<string | undefined> {
    try {
      using network = new Namespaces(['a', 'b']);
      await network.lose([{ from: 'a', to: 'b' }], 0.5);
      network.limit('a', 1000);
      return undefined;
    } catch (error) {
      return String(error);
    }
  }

  find(name: string): Host {
    const address = `10.77.9.${this.#names.indexOf(name) + 1}`;
    return { name, address, namespace: PREFIX + name };
  }

  /**
   * From now on connections to this host lead to one of the others by chance, whether it lives or
   * not, as those to a Service of Kubernetes do.
   */
  balance(name: string, port: number, others: readonly string[], otherPort: number): void {
    const inside = `ip netns exec ${PREFIX}${name}`;
    run(`${inside} sysctl -q -w net.ipv4.ip_forward=1`);
    for (const [index, other] of others.entries()) {
      const chance = `-m statistic --mode random --probability ${1 / (others.length - index)}`;
      const target = `-j DNAT --to-destination ${this.find(other).address}:${otherPort}`;
      run(`${inside} iptables -w -t nat -A PREROUTING -p tcp --dport ${port} ${chance} ${target}`);
    }
    // Answers come back the same way.
    run(`${inside} iptables -w -t nat -A POSTROUTING -j MASQUERADE`);
  }

  /** From now on this share of the packets is lost. All links begin at nearly the same moment. */
  async lose(links: readonly Link[], share: number): Promise<void> {
    const random = share === 1 ? '' : ` -m statistic --mode random --probability ${share}`;
    const ruleOf = ({ from }: Link): string =>
      `-A INPUT -s ${this.find(from).address}${random} -j DROP`;
    const byReceiver = [...Map.groupBy(links, ({ to }) => to)];
    for (const [name] of byReceiver) this.#filtered.add(name);
    await Promise.all(byReceiver.map(([name, own]) => filter(name, own.map(ruleOf))));
  }

  /** From now on the link of this host carries so much in each direction. */
  limit(name: string, kilobits: number): void {
    const rate = `root tbf rate ${kilobits}kbit burst 16kb latency 1s`;
    run(`tc -n ${PREFIX}${name} qdisc add dev eth0 ${rate}`);
    run(`tc -n ${HUB} qdisc add dev ${name} ${rate}`);
    this.#limited.add(name);
  }

  /** Ends all faults. */
  async mend(): Promise<void> {
    await Promise.all([...this.#filtered].map((name) => filter(name, [])));
    for (const name of this.#limited) {
      run(`tc -n ${PREFIX}${name} qdisc del dev eth0 root`);
      run(`tc -n ${HUB} qdisc del dev ${name} root`);
    }
    this.#filtered.clear();
    this.#limited.clear();
  }

  [Symbol.dispose](): void {
    this.#done();
    this.#remove();
  }

  #add(namespace: string): void {
    run(`ip netns add ${namespace}`);
    this.#made.push(namespace);
    run(`ip -n ${namespace} link set lo up`);
  }

  #join({ name, address, namespace = '' }: Host): void {
    this.#add(namespace);
    run(`ip -n ${HUB} link add name ${name} type veth peer name eth0 netns ${namespace}`);
    run(`ip -n ${HUB} link set dev ${name} master bridge up`);
    run(`ip -n ${namespace} addr add ${address}/24 dev eth0`);
    run(`ip -n ${namespace} link set eth0 up`);
  }

  #remove(): void {
    for (const namespace of this.#made.splice(0)) run(`ip netns del ${namespace}`);
  }
}
