/** The work of `make test-release`: one step for each project of vitest, and a few commands. */
import { outside } from './projects.ts';
import type { TestFile } from './test-files.ts';

export interface Step {
  readonly name: string;
  /** Test files or commands. Each has its own result. */
  readonly items: readonly string[];
  readonly hasCommands: boolean;
}

/** It has its own clock, so it runs beside the other steps, with the processor time that they leave. */
export const IN_BACKGROUND = 'simulation';

const commands: Readonly<Record<string, readonly string[]>> = {
  sources: ['format', 'lint', 'types', 'dead', 'stale'].map((script) => `npm run ${script}`),
  benchmark: ['make bench-smoke'],
  'power-cuts': ['npm run power-cuts -- --cuts 25'],
  coverage: ['make coverage'],
};

export function listSteps(files: readonly TestFile[]): Step[] {
  const projects = [IN_BACKGROUND, 'unit', 'architecture', ...Object.keys(outside)].map((name) => {
    const items = files.filter(({ project }) => project === name).map(({ path }) => path);
    return { name, items, hasCommands: false };
  });
  const others = Object.entries(commands).map(([name, items]) => ({
    name,
    items,
    hasCommands: true,
  }));
  return [...projects, ...others];
}
