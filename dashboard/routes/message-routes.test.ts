import { expect, test } from 'vitest';
import { loadConfig } from '../../runtime/config/mod.ts';
import { dashboardSchema } from '../config.ts';
import { traceOf } from './message-routes.ts';

const id = '0af7651916cd43dd8448eb211c80319c';
const TEMPLATE = 'https://traces.example.com/?id={traceId}&again={traceId}';
const url = `https://traces.example.com/?id=${id}&again=${id}`;

test.each([
  ['traceparent', `00-${id}-b7ad6b7169203331-01`, TEMPLATE, { id, url }],
  ['TRACE_CONTEXT', `01-${id}-b7ad6b7169203331-01-"><b>`, TEMPLATE, { id, url }],
  ['traceparent', `00-${id}-b7ad6b7169203331-00`, TEMPLATE, { id, url: null }],
  ['traceparent', `00-${id}-b7ad6b7169203331-01`, '', { id, url: null }],
  ['traceparent', `00-${'$&/.'.repeat(8)}-b7ad6b7169203331-01`, TEMPLATE, null],
  ['other', `00-${id}-b7ad6b7169203331-01`, TEMPLATE, null],
])('%s=%s with the template "%s"', (name, value, template, expected) => {
  expect(traceOf(new Map([[name, value]]), template)).toEqual(expected);
});

test.each(['ftp://a/{traceId}', '//a/{traceId}', 'https://{traceId}.a/', 'https://a/trace'])(
  'the template %s is refused',
  (template) => {
    const host = { name: 'box', address: '127.0.0.1', homeFolder: '/', environment: {} };
    const load = (traceUrl: string) => () =>
      loadConfig(dashboardSchema, {
        host,
        assignments: ['namesrvAddr=a:1', `traceUrl=${traceUrl}`],
      });
    expect(load(TEMPLATE)).not.toThrow();
    expect(load(template)).toThrow('expected an address');
  },
);
