/** Imports the operator only when it starts, because `gantry operator --help` needs just its options. */
import type { Runtime } from '../runtime/mod.ts';
import type { Operator, OperatorOptions } from './main.ts';
import type { OperatorConfig } from './options.ts';

export async function startOperator(
  runtime: Runtime,
  config: OperatorConfig,
  options: OperatorOptions,
): Promise<Operator> {
  const main = await import('./main.ts');
  return main.startOperator(runtime, config, options);
}
