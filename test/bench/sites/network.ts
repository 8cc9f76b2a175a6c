/**
 * Three network namespaces without a way out: one for each site, and one for the clients, which
 * reach both sites at once. Only the link between the sites is delayed.
 */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { Running } from '../../processes/running.ts';

export type SiteName = 'east' | 'west';
export const SITES = ['east', 'west'] as const;
export const OTHER = { east: 'west', west: 'east' } as const;
/** The numbers of the addresses at each site. */
const HOSTS = [1, 2, 3];
const CLIENTS = '10.77.0.1';
const SOURCE = fileURLToPath(new URL('./delay.c', import.meta.url));

export interface LinkShape {
  readonly roundTripMs: number;
  /** Of the packets in each direction, which have up to 1,500 bytes. */
  readonly lossPercent?: number;
  /** The limit of `tcp_wmem` and `tcp_rmem`; by default 4, as Linux has it for `tcp_wmem`. */
  readonly bufferMiB?: number;
  readonly congestion?: 'cubic' | 'bbr';
}

export const hostOf = (site: SiteName, number: number): string =>
  `10.77.${SITES.indexOf(site) + 1}.${number}`;

/** Their names are `prefix` for the clients, and `prefix-east` and `prefix-west`. */
export function makeNamespaces(stack: DisposableStack, prefix: string): void {
  for (const name of [prefix, ...SITES.map((site) => `${prefix}-${site}`)]) {
    ip(`netns add ${name}`);
    stack.defer(() => ip(`netns delete ${name}`));
    ip(`-n ${name} link set lo up`);
  }
  for (const site of SITES) {
    const [here, there] = [`-n ${prefix}`, `-n ${prefix}-${site}`];
    ip(`${here} link add ${site} up type veth peer name near netns ${prefix}-${site}`);
    ip(`${here} address add ${CLIENTS} dev ${site}`);
    ip(`${there} link set near up`);
    for (const number of HOSTS) ip(`${there} address add ${hostOf(site, number)} dev near`);
    ip(`${here} route add ${hostOf(site, 0)}/24 dev ${site}`);
    ip(`${there} route add ${CLIENTS} dev near`);
    ip(`${there} tuntap add far mode tun vnet_hdr`);
    ip(`${there} link set far txqueuelen 20000 up`);
  }
}

export class Link {
  readonly #prefix: string;
  readonly #program: string;
  #delay: Running | undefined;

  constructor(prefix: string, folder: string) {
    this.#prefix = prefix;
    this.#program = `${folder}/delay`;
    execFileSync('cc', ['-O2', '-D_GNU_SOURCE', '-o', this.#program, SOURCE]);
  }

  namespaceOf(site: SiteName): string {
    return `${this.#prefix}-${site}`;
  }

  async open({ roundTripMs, lossPercent = 0, bufferMiB = 4, congestion = 'cubic' }: LinkShape) {
    await this.cut();
    const sizes = `4096 131072 ${bufferMiB * 2 ** 20}`;
    const settings = [`tcp_wmem=${sizes}`, `tcp_rmem=${sizes}`, 'tcp_no_metrics_save=1'];
    for (const site of SITES) {
      const name = this.namespaceOf(site);
      ip(`-n ${name} route replace ${hostOf(OTHER[site], 0)}/24 dev far congctl ${congestion}`);
      ip(`netns exec ${name} sysctl`, ...settings.map((setting) => `net.ipv4.${setting}`));
    }
    const files = SITES.map((site) => `/run/netns/${this.namespaceOf(site)}`);
    this.#delay = new Running([this.#program, ...files, `${roundTripMs}`, `${lossPercent}`]);
    await this.#delay.seen(/ready/);
  }

  resetConnectionsTo(site: SiteName, number: number): void {
    ip(`netns exec ${this.namespaceOf(OTHER[site])} ss --tcp --kill dst ${hostOf(site, number)}`);
  }

  /** The packets on their way are lost. */
  async cut(): Promise<void> {
    await this.#delay?.stop('SIGKILL');
  }
}

function ip(words: string, ...more: string[]): void {
  execFileSync('ip', [...words.split(' '), ...more]);
}
