/** Reading and writing YAML. It has its own door, so that servers without such files do not load the library. */
export { formatYaml } from './format.ts';
export { describeYamlError, parseYaml } from './parse.ts';
