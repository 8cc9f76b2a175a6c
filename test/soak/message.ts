/** A message of a soak. All of it follows from its topic and its number, so nothing needs to be kept. */

export interface Message {
  readonly topic: string;
  readonly number: number;
  readonly name: string;
  readonly body: string;
}

export interface Received {
  readonly body: Buffer | string;
}

export function messageOf(topic: string, number: number): Message {
  const name = `${topic}:${number}`;
  return { topic, number, name, body: `${name}:`.padEnd((number * 7919) % 2000, '.') };
}

/** A changed message has a name that nobody has sent. */
export function nameIn({ body }: Received): string {
  const [topic = '', number] = body.toString().split(':');
  const sent = messageOf(topic, Number(number));
  return sent.body === body.toString() ? sent.name : `${sent.name}, changed`;
}

export function numberIn({ body }: Received): number {
  return Number(body.toString().split(':')[1]);
}
