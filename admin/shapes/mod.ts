/** A door of its own, because the dashboard's page takes types from it and cannot use Node's. */
export * from './shapes.ts';
