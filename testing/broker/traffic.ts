/** All that passes between the broker and its clients: it is counted, translated, and sometimes lost. */
import {
  brokerRequests,
  type Command,
  isOneway,
  isResponse,
  namesByCode,
  responseCodes,
} from '../../protocol/mod.ts';
import type { Legacy } from '../line.ts';
import type { Attendance } from './attendance.ts';
import { type RequestName, SENDS, type Times, translateTimes } from './client-times.ts';
import { Progress } from './progress.ts';
import type { Listen } from './tap.ts';
import type { Request, Unfinished } from './unfinished.ts';

const NAMES = namesByCode(brokerRequests);

export class Traffic {
  /** The number of commands so far, in both directions. */
  count = 0;
  readonly #unfinished: Unfinished;
  readonly #attendance: Attendance;
  readonly #readTimes: () => Times;
  /** The topic of each answer that is to be lost; undefined stands for any. */
  readonly #losses: (string | undefined)[] = [];
  /** For each connection: its requests without an answer, by their numbers. */
  readonly #open = new Set<Map<number, Request>>();

  constructor(unfinished: Unfinished, attendance: Attendance, readTimes: () => Times) {
    this.#attendance = attendance;
    this.#unfinished = unfinished;
    this.#readTimes = readTimes;
  }

  get openRequests(): Request[] {
    return [...this.#open].flatMap((requests) => [...requests.values()]);
  }

  get legacy(): Legacy {
    return { posts: this.#attendance.listPosts(this.openRequests), losses: this.#losses };
  }

  /** Call it before the first connection. */
  inherit({ losses, posts }: Legacy): void {
    for (const topic of losses) this.loseAnswer(topic);
    this.#attendance.expect(posts);
  }

  loseAnswer(topic: string | undefined): void {
    this.#losses.push(topic);
  }

  /** Call it for each new connection. */
  readonly listen: Listen = (send) => {
    const open = new Map<number, Request>();
    const client = new Progress(send, (place) => this.#unfinished.onProgress(place));
    this.#open.add(open);
    return {
      onInput: (command) => {
        if (client.takeAnswer(command)) return undefined;
        this.count++;
        const name = isResponse(command) ? undefined : NAMES.get(command.code);
        if (name === undefined) return command;
        const request = { name, fields: command.fields, client };
        if (!isOneway(command)) open.set(command.opaque, request);
        this.#unfinished.onRequest(request, command.body);
        this.#attendance.onRequest(request, command.body);
        return this.#translate(name, command);
      },
      onOutput: (command) => {
        this.count++;
        if (!isResponse(command)) {
          this.#unfinished.onQuestion(command, client);
          return true;
        }
        const request = open.get(command.opaque);
        open.delete(command.opaque);
        if (request === undefined || command.code !== responseCodes.SUCCESS) return true;
        this.#unfinished.onAnswer(request, command);
        return !this.#takeLoss(request);
      },
      onClose: () => {
        this.#open.delete(open);
        this.#unfinished.forget(client);
        this.#attendance.forget(client);
      },
    };
  };

  #translate(name: RequestName, command: Command): Command {
    const changes = translateTimes(name, command.fields, this.#readTimes());
    if (Object.keys(changes).length === 0) return command;
    return { ...command, fields: { ...command.fields, ...changes } };
  }

  #takeLoss({ fields, name }: Request): boolean {
    const send = SENDS[name];
    if (send === undefined) return false;
    const own = this.#losses.indexOf(fields[send.topic]);
    const index = own >= 0 ? own : this.#losses.indexOf(undefined);
    return index >= 0 && this.#losses.splice(index, 1).length > 0;
  }
}
