/** The row of the store in the table of `parts.ts`. */
export const storeParts = {
  mayImport: {
    files: [],
    log: ['files'],
    index: ['files'],
    queues: ['files', 'log'],
    'observers.ts': ['log', 'queues'],
    light: ['files', 'log', 'queues'],
    dispatch: ['log', 'index', 'queues', 'light'],
    retention: ['files', 'log', 'index', 'queues'],
    appending: ['files', 'log', 'queues', 'light', 'dispatch'],
    reading: ['files', 'log', 'index', 'queues', 'dispatch'],
    checkpoint: ['files', 'log', 'index', 'queues', 'light', 'dispatch'],
    repair: ['files', 'log', 'index', 'queues', 'observers.ts', 'dispatch', 'retention'],
    recovery: ['files', 'log', 'index', 'queues', 'light', 'dispatch', 'checkpoint', 'repair'],
    migrations: ['files', 'queues', 'checkpoint'],
    compaction: ['files', 'log', 'queues', 'retention', 'reading', 'repair'],
  },
  layers: [
    ['recovery', 'compaction', 'migrations'],
    ['appending', 'reading', 'checkpoint', 'repair'],
    ['observers.ts', 'dispatch', 'retention'],
    ['light'],
    ['queues'],
    ['log', 'index'],
    ['files'],
  ],
};
