/** The configuration files of all roles, and the edit of such a file by a running server. */
import { brokerSchema } from '../../../broker/mod.ts';
import { containerSchema } from '../../../cli/container/server/mod.ts';
import { controllerSchema } from '../../../controller/mod.ts';
import { dashboardSchema } from '../../../dashboard/config.ts';
import { nameServerSchema } from '../../../nameserver/mod.ts';
import { proxySchema } from '../../../proxy/mod.ts';
import {
  ConfigError,
  formatProperties,
  loadConfig,
  type Options,
  printConfig,
  type Schema,
} from '../../../runtime/config/mod.ts';
import { editProperties } from '../../../runtime/config/properties.ts';
import { type Parser, type Parsers, textParser } from '../parser.ts';

const host = { name: 'host', address: '192.0.2.1', homeFolder: '/home', environment: {} };
const SYNTAX = '# one\n<!-- two\n-->\nlistenPort : 1\\\n  2\\u0033\r\nlistenPort=4\n';
const JSON_SYNTAX = '{ // one\n"grpcServerPort": 1, /* two */ "namesrvAddr": "a:1;b:2",\n}';
const SETTINGS_PER_SAMPLE = 12;

function fileOf<T extends Options>(schema: Schema<T>, ...assignments: string[]): Parser {
  const all = [...printConfig(schema, loadConfig(schema, { host, assignments }).config)];
  const isJson = schema.fileFormat === 'json';
  const syntax = isJson ? JSON_SYNTAX : SYNTAX;
  const samples = [syntax, Buffer.from(`\ufeff${syntax}`, 'utf16le')];
  while (all.length > 0) {
    const some = all.splice(0, SETTINGS_PER_SAMPLE);
    samples.push(
      isJson ? JSON.stringify(Object.fromEntries(some), null, 1) : formatProperties(some),
    );
  }
  return {
    samples,
    refusals: [ConfigError],
    // Each unknown key is compared with all known ones.
    slowness: 8,
    read: (text) =>
      printConfig(
        schema,
        loadConfig(schema, { host, assignments, file: { name: 'file', text } }).config,
      ),
  };
}

export const parsers: Parsers = {
  broker: fileOf(brokerSchema),
  nameServer: fileOf(nameServerSchema),
  controller: fileOf(controllerSchema),
  container: fileOf(containerSchema),
  proxy: fileOf(proxySchema, 'namesrvAddr=names:9876'),
  dashboard: fileOf(dashboardSchema, 'namesrvAddr=names:9876'),
  edit: textParser((text) => editProperties(text, new Map([['listenPort', '5']])), [SYNTAX]),
};
