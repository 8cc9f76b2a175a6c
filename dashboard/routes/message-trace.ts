/** Links a message to its OpenTelemetry trace. Only a valid 32-digit trace id is put into the link. */
import {
  findContextText,
  isSampled,
  type PropertyLookup,
  parseContext,
} from '../../protocol/mod.ts';

export function traceOf(properties: PropertyLookup, template: string) {
  const text = findContextText(properties) ?? '';
  const id = parseContext(text)?.traceId;
  if (id === undefined) return null;
  const isShown = template !== '' && isSampled(Buffer.from(text), 0, text.length, 1);
  return { id, url: isShown ? template.replaceAll('{traceId}', id) : null };
}
