/** An HTTP server that lists name servers, like RocketMQ's address server. */
import type { Listener, Runtime } from '../../runtime/mod.ts';

export class FakeAddressServer implements AsyncDisposable {
  /** The first line of each request. */
  readonly requests: string[] = [];
  /** With its head. Undefined: it stays silent. */
  answer: string | undefined;
  #listener: Listener | undefined;

  static async listen({ network }: Runtime, host: string): Promise<FakeAddressServer> {
    const server = new FakeAddressServer();
    server.#listener = await network.listen({ host, port: 8080 }, (connection) => {
      let request = '';
      return {
        onData: (bytes) => {
          request += bytes.toString();
          if (!request.endsWith('\r\n\r\n')) return;
          server.requests.push(request.slice(0, request.indexOf('\r')));
          if (server.answer === undefined) return;
          connection.write(Buffer.from(server.answer));
          connection.close();
        },
        onDrain: () => undefined,
        onClose: () => undefined,
      };
    });
    return server;
  }

  list(nameServers: string): void {
    this.answer = `HTTP/1.1 200 OK\r\nContent-Length: ${nameServers.length}\r\n\r\n${nameServers}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#listener?.close();
  }
}
