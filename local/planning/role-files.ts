/**
 * Checks the rendered configuration files against the servers' option tables. The check runs before a
 * change stops anything, because a server that refuses its file would exit right after it starts.
 */
import { brokerSchema } from '../../broker/mod.ts';
import { controllerSchema } from '../../controller/mod.ts';
import {
  type KeyTable,
  keyTable,
  type ManifestProblem,
  parseRoleFile,
} from '../../manifest/mod.ts';
import { nameServerSchema } from '../../nameserver/mod.ts';
import { proxySchema } from '../../proxy/mod.ts';
import type { LocalProcess } from '../pods/local-process.ts';

export const keyChecks = {
  NameServer: keyTable(nameServerSchema),
  Controller: keyTable(controllerSchema),
  BrokerSet: keyTable(brokerSchema),
  Proxy: keyTable(proxySchema),
} as const;

const TABLES: Readonly<Record<string, KeyTable>> = {
  nameserver: keyChecks.NameServer,
  controller: keyChecks.Controller,
  broker: keyChecks.BrokerSet,
  proxy: keyChecks.Proxy,
};

/** Settings that the servers accept but that do not take effect as written. */
export function remarksOn(processes: readonly LocalProcess[]): string[] {
  return processes.flatMap(({ pod, role, files }) =>
    files.flatMap(({ path, text, isSecret }) => {
      if (isSecret) return [];
      const remarks = TABLES[role]?.remarks(parseRoleFile(text, path)) ?? [];
      return remarks.map((remark) => `${pod}: ${remark}`);
    }),
  );
}

/** Problems of whole rendered files. They can exist even if each key in the manifest is valid. */
export function refusedFiles(processes: readonly LocalProcess[]): ManifestProblem[] {
  return processes.flatMap(({ pod, role, files }) =>
    files.flatMap(({ path, text, isSecret }) => {
      if (isSecret) return [];
      const refused = TABLES[role]?.refusals(parseRoleFile(text, path)) ?? new Map();
      return [...refused.values()].map((message) => ({ place: pod, path: '', message }));
    }),
  );
}
