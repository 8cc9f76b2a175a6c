/** Reports an `OffsetStore` that fails. Its member would otherwise read nothing, or save nothing, in silence. */
import type { Problems } from '../../session/problems.ts';
import type { OffsetStore } from '../queue-consumer.ts';

export function watchOffsets(store: OffsetStore, problems: Problems): OffsetStore {
  const watch = async <T>(action: 'get' | 'set', name: string, call: () => T | Promise<T>) => {
    const key = `offsets.${action}`;
    try {
      const result = await call();
      problems.clear(key);
      return result;
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      problems.raise('OffsetStoreFailed', { key, detail: `Cannot ${action} "${name}": ${reason}` });
      throw error;
    }
  };
  return {
    get: (name) => watch('get', name, () => store.get(name)),
    set: (name, offset) => watch('set', name, () => store.set(name, offset)),
  };
}
