/** Reads and writes YAML. A separate module, so that servers without YAML do not load the library. */
export { formatYaml } from './format.ts';
export { describeYamlError, parseYaml } from './parse.ts';
