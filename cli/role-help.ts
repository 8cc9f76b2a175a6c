/** The options of a role for its `--help`. The table is loaded only for the help. */
import type { Command } from 'commander';
import { isDerived, type Option, type Options } from '../runtime/config/mod.ts';

interface Keys {
  readonly options: Options;
}

const keys: Readonly<Record<string, () => Promise<Keys>>> = {
  nameserver: async () => (await import('../nameserver/mod.ts')).nameServerSchema,
  broker: async () => (await import('../broker/mod.ts')).brokerSchema,
  container: async () => (await import('./container/server/mod.ts')).containerSchema,
  controller: async () => (await import('../controller/mod.ts')).controllerSchema,
  proxy: async () => (await import('../proxy/mod.ts')).proxySchema,
  dashboard: async () => (await import('../dashboard/mod.ts')).dashboardSchema,
  operator: async () => (await import('../operator/mod.ts')).operatorSchema,
};

/** Adds a role's configuration keys to its help. Does nothing for other commands. */
export async function addKeys(command: Command): Promise<void> {
  const found = await keys[command.name()]?.();
  if (found !== undefined) command.addHelpText('after', keyLines(found, command));
}

function keyLines({ options }: Keys, command: Command): string {
  const rows = Object.entries(options).toSorted(([left], [right]) => (left < right ? -1 : 1));
  const help = command.createHelp();
  help.helpWidth ??= 80;
  const width = Math.max(...rows.map(([name]) => name.length));
  const lines = rows.map(([name, option]) => help.formatItem(name, width, described(option), help));
  return ['', 'Keys:', ...lines].join('\n');
}

function described(option: Option<unknown>): string {
  const { doc, fallback } = option;
  const usual = isDerived(fallback) ? fallback.says : option.print(fallback);
  return usual === '' ? doc : `${doc} (default: ${usual.replaceAll('`', '')})`;
}
