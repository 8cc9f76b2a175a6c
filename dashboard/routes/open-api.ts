/** The OpenAPI description of the HTTP API, derived from the table of routes. */
import type { TSchema } from 'typebox';
import { name, object, oneOf, strict, text } from '../../admin/shapes/mod.ts';
import { session } from '../api/answers/cluster.ts';
import { STATUS_OF_CODE } from '../api/api-error.ts';
import { pathFieldsOf, type Route } from './route.ts';

export const loginInput = strict({ name, password: name });

const error = { $ref: '#/components/responses/Error' };

export function openApiOf(routes: readonly Route[], version: string): object {
  const open = (summary: string, body?: TSchema) => ({
    summary,
    security: [],
    ...(body && { requestBody: { required: true, content: jsonOf(body) } }),
    responses: { 200: { description: 'The session', content: jsonOf(session) }, default: error },
  });
  const paths: Record<string, Record<string, object>> = {
    '/session': { get: open('Who is logged in, and how to log in') },
    '/login': { post: open('Log in with a password; sets a cookie', loginInput) },
    '/logout': { post: open('End the session') },
  };
  for (const route of routes) {
    const path = route.path.replaceAll(/:(\w+)/g, '{$1}');
    paths[path] = { ...paths[path], [route.method.toLowerCase()]: operationOf(route) };
  }
  const failure = object({ code: oneOf(...Object.keys(STATUS_OF_CODE)), message: text });
  return {
    openapi: '3.1.0',
    info: {
      title: 'Gantry dashboard',
      version,
      description:
        'Times are milliseconds since 1970. Null means that a figure is not known. An action returns a preview, and runs when its id is posted to /jobs.',
    },
    servers: [{ url: '.' }],
    security: [{ password: [] }],
    paths,
    components: {
      securitySchemes: { password: { type: 'http', scheme: 'basic' } },
      responses: { Error: { description: 'What has gone wrong', content: jsonOf(failure) } },
    },
  };
}

function operationOf(route: Route): object {
  const { method, doc, role, input, answer } = route;
  const inPath = pathFieldsOf(route);
  const required: readonly string[] = (input as { required?: string[] }).required ?? [];
  const hasBody = method === 'POST' && inPath.length === 0;
  const parameters = Object.entries(input.properties).map(([field, schema]) => ({
    name: field,
    in: inPath.includes(field) ? 'path' : 'query',
    required: required.includes(field),
    schema,
  }));
  const granted = route.granted
    ? ` A topic may also be granted to the tenant with ${route.granted === 'Get' ? 'Get or Sub' : route.granted}.`
    : '';
  return {
    summary: doc,
    description: `Needs the role ${role}${route.isClusterWide ? ' for all names' : ''}${route.isForTenants ? ', or in a tenant' : ''}.${granted}`,
    ...(hasBody ? { requestBody: { required: true, content: jsonOf(input) } } : { parameters }),
    responses: {
      200: { description: doc, content: answer === 'download' ? { '*/*': {} } : jsonOf(answer) },
      default: error,
    },
  };
}

function jsonOf(schema: TSchema): object {
  return { 'application/json': { schema } };
}
