/** Deletes several topics or groups. All are looked up first, so a mistyped name deletes nothing. */
import type { Connection } from '../../admin/mod.ts';
import { jsonText } from '../table.ts';
import { withConnection } from './connection.ts';
import type { Invocation } from './invocation.ts';

interface Deletion<Preview> {
  readonly preview: (connection: Connection, name: string) => Promise<Preview>;
  readonly apply: (
    connection: Connection,
    preview: Preview,
  ) => Promise<{ readonly json: object; readonly text: string }>;
}

/** In JSON form, prints an object if one name was given, and a list if several were given. */
export async function deleteEach<Preview>(
  invocation: Invocation,
  given: string | readonly string[],
  { preview, apply }: Deletion<Preview>,
): Promise<void> {
  const names = [given].flat();
  const results: object[] = [];
  await withConnection(invocation, async (connection) => {
    const previews: Preview[] = [];
    for (const name of new Set(names)) previews.push(await preview(connection, name));
    for (const one of previews) {
      const { json, text } = await apply(connection, one);
      results.push(json);
      if (invocation.form !== 'json') invocation.print(text);
    }
  });
  if (invocation.form !== 'json') return;
  invocation.print(jsonText(names.length > 1 ? results : results[0]));
}
