/** The types of `ali-ons` that the tests need; the package has none. */
declare module 'ali-ons' {
  export class Message {
    constructor(topic: string, tags: string, body: string | Buffer);
    keys: readonly string[];
    delayTimeLevel: number;
    readonly properties: Record<string, string>;
    readonly body: Buffer;
    /** Only for received messages: how often the message was handed back. */
    readonly reconsumeTimes: number;
  }

  export class Producer {
    constructor(options: object);
    ready(): Promise<void>;
    on(event: 'error', listen: (error: Error) => void): void;
    send(message: Message): Promise<{ sendStatus: string }>;
    close(): Promise<void>;
  }

  export class Consumer {
    constructor(options: object);
    ready(): Promise<void>;
    subscribe(topic: string, tags: string, handle: (message: Message) => Promise<void>): void;
    on(event: 'error', listen: (error: Error) => void): void;
    close(): Promise<void>;
  }
}
