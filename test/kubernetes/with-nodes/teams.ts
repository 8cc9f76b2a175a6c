/** The namespaces of teams that share the cluster `shop/it`. Each team has the role `admin` in its own. */
import { readFileSync } from 'node:fs';
import { parseAllDocuments } from 'yaml';
import { definitions } from '../../../manifest/mod.ts';
import type { TeamObject } from '../../tenants/team-objects.ts';
import { Namespace } from './namespace.ts';

const NAMES = ['red', 'blue', 'plain'];

export const WATCHING_TEAMS = ['--set', `watch.namespaces={shop,${NAMES.join()}}`];

const EXAMPLE = new URL('../../../examples/tenant.yaml', import.meta.url);

export class Teams {
  readonly #shop: Namespace;

  constructor(shop: Namespace) {
    this.#shop = shop;
  }

  async create(): Promise<void> {
    for (const name of NAMES) {
      const team = await Namespace.create(this.#shop.nodes, name);
      await team.kubectl('create', 'rolebinding', 'team', '--clusterrole=admin', `--user=${name}`);
    }
  }

  of(name: string): Namespace {
    return new Namespace(this.#shop.nodes, name);
  }

  /** Each team writes its own objects. */
  async run(verb: 'apply' | 'delete', objects: readonly TeamObject[]): Promise<void> {
    for (const [name, items] of Map.groupBy(objects, ({ metadata }) => metadata.namespace)) {
      const who = NAMES.includes(name) ? [`--as=${name}`] : [];
      const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
      await this.#shop.nodes.kubectl([...who, verb, '-f', '-'], list);
    }
  }

  /** Waits for the condition, and returns its message. */
  said({ kind, metadata }: TeamObject, wanted: Readonly<Record<string, string>>): Promise<string> {
    return this.of(metadata.namespace).condition(
      definitions[kind].shortName,
      metadata.name,
      wanted,
    );
  }

  async applyUntilReady(...objects: readonly TeamObject[]): Promise<void> {
    await this.run('apply', objects);
    for (const object of objects.filter(({ kind }) => kind in definitions)) {
      await this.said(object, { type: 'Ready', status: 'True' });
    }
  }

  /** The objects of examples/tenant.yaml for this cluster; the pod is the last. */
  example(): TeamObject[] {
    const text = readFileSync(EXAMPLE, 'utf8')
      .replaceAll('orders.mq', 'it.shop')
      .replaceAll('{ name: orders', '{ name: it')
      .replaceAll('namespace: mq', 'namespace: shop');
    return parseAllDocuments(text).map((document) => document.toJS() as TeamObject);
  }
}
