/** A running dashboard, and a client of its API that checks every answer against its schema. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import Value from 'typebox/value';
import { allRoutes } from '../../dashboard/mod.ts';
import { gantry, optionFile } from './gantry.ts';
import type { Running } from './running.ts';

export const ROUTES = allRoutes(() => {
  throw new Error('The routes are only described here');
});

export const PASSWORD = 'correct horse';

export interface DashboardPlace {
  /** host:port */
  readonly address: string;
  readonly folder: string;
  readonly nameServer: string;
  readonly options?: Readonly<Record<string, string | number | boolean>>;
}

export async function startDashboard({
  address,
  folder,
  nameServer,
  options,
}: DashboardPlace): Promise<Running> {
  const [bindAddress = '', listenPort = ''] = address.split(':');
  const all = { namesrvAddr: nameServer, bindAddress, listenPort, managementPort: 0, ...options };
  const dashboard = gantry(['dashboard', '-c', optionFile(join(folder, 'dashboard.conf'), all)]);
  await dashboard.seen(/"msg":"Ready"/);
  return dashboard;
}

/** Writes a file for the dashboard, and returns its path. */
export function writeSetting(folder: string, name: string, contents: string | object): string {
  mkdirSync(folder, { recursive: true });
  writeFileSync(
    join(folder, name),
    typeof contents === 'string' ? contents : JSON.stringify(contents),
  );
  return join(folder, name);
}

// oxlint-disable-next-line typescript/no-explicit-any
export type Json = any;

export class Api {
  readonly #base: string;
  readonly #headers: Readonly<Record<string, string>>;

  constructor(address: string, account?: string, password = PASSWORD) {
    this.#base = `http://${address}/api`;
    const credentials = Buffer.from(`${account}:${password}`).toString('base64');
    this.#headers = account === undefined ? {} : { authorization: `Basic ${credentials}` };
  }

  /** With a body it is a POST. */
  send(
    path: string,
    body?: object,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<Response> {
    const post = body && { method: 'POST', body: JSON.stringify(body) };
    const type = body && { 'content-type': 'application/json' };
    return fetch(this.#base + path, {
      ...post,
      headers: { ...this.#headers, ...type, ...headers },
    });
  }

  /** Throws unless the request succeeds. */
  async call(path: string, body?: object): Promise<Json> {
    const response = await this.send(path, body);
    const answer: Json = await response.json();
    if (!response.ok) throw new Error(`${answer.code}: ${answer.message}`);
    const route = ROUTES.find(
      (one) =>
        one.method === (body ? 'POST' : 'GET') &&
        new RegExp(`^${one.path.replaceAll(/:\w+/g, '[^/?]+')}(?:\\?|$)`).test(path),
    );
    const [misfit] = typeof route?.answer === 'object' ? Value.Errors(route.answer, answer) : [];
    if (misfit !== undefined) throw new Error(`${path}: ${misfit.instancePath} ${misfit.message}`);
    return answer;
  }

  /** Previews and confirms an action. Throws unless it ends well. */
  async act(
    action: string,
    input: object,
  ): Promise<{ readonly preview: Json; readonly job: Json }> {
    const preview = await this.call(`/actions/${action}`, input);
    let job = await this.call(`/jobs/${preview.id}`, {});
    while (job.state === 'running') job = await this.call(`/jobs/${preview.id}`, {});
    if (job.state !== 'done') throw new Error(`${action} has ${job.state}: ${job.error}`);
    return { preview, job };
  }
}
