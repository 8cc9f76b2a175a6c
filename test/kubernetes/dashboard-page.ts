/** Calls a dashboard as its admin. */
export class DashboardPage {
  readonly #address: string;
  readonly #password: string;

  /** `address` is host:port. */
  constructor(address: string, password: string) {
    this.#address = address;
    this.#password = password;
  }

  /** A POST if there is a body. */
  call(path: string, body?: object): Promise<Response> {
    const authorization = `Basic ${btoa(`admin:${this.#password}`)}`;
    return fetch(`http://${this.#address}${path}`, {
      headers: { authorization, 'content-type': 'application/json', connection: 'close' },
      signal: AbortSignal.timeout(10_000),
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    });
  }

  /** The text of the answer or of the error, for tests that poll. */
  read(path: string): Promise<string> {
    return this.call(path).then((answer) => answer.text(), String);
  }

  /** The preview of a change, for which it must reach the brokers. Its `id` is null if it is refused. */
  previewUpdate(topic: string): Promise<unknown> {
    const change = { topic, readQueues: 11, writeQueues: 11 };
    return this.call('/api/actions/update-topic', change).then((answer) => answer.json(), String);
  }
}
