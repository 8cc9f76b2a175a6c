/** The certificate of the HTTPS port. If its files change, new connections use the new certificate. */
import type { Server } from 'node:https';
import { createSecureContext } from 'node:tls';
import { type Runtime, TlsError } from '../../runtime/mod.ts';
import { messageOf } from '../api/api-error.ts';
import type { DashboardConfig } from '../config.ts';
import { type WatchedFile, watchSecret } from '../watched-file.ts';

const RENEW_MS = 2500;

export class HttpsCertificate {
  readonly #runtime: Runtime;
  readonly #certificate: WatchedFile<string>;
  readonly #key: WatchedFile<string>;

  constructor(runtime: Runtime, { httpsCertPath, httpsKeyPath }: DashboardConfig) {
    this.#runtime = runtime;
    this.#certificate = watchSecret(runtime, httpsCertPath);
    this.#key = watchSecret(runtime, httpsKeyPath);
    const reason = this.#findFault();
    if (reason !== undefined) {
      throw new TlsError(`Cannot use ${httpsCertPath} with ${httpsKeyPath}: ${reason}`);
    }
  }

  get pem(): { readonly cert: string; readonly key: string } {
    return { cert: this.#certificate.value, key: this.#key.value };
  }

  /** Keeps the server's certificate current until the returned function is called. */
  renew(server: Server): () => void {
    const { clock, log } = this.#runtime;
    let last = this.pem;
    const timer = clock.every(RENEW_MS, () => {
      const { pem } = this;
      if (pem.cert === last.cert && pem.key === last.key) return;
      last = pem;
      const reason = this.#findFault();
      if (reason === undefined) server.setSecureContext(pem);
      else log.warn('Keeps the old HTTPS certificate', { reason });
    });
    return () => timer.cancel();
  }

  #findFault(): string | undefined {
    try {
      createSecureContext(this.pem);
      return undefined;
    } catch (error) {
      return messageOf(error);
    }
  }
}
