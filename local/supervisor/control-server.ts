/** Takes requests for a supervisor on a socket in its cluster's folder, one per connection. */
import { createServer, type Socket } from 'node:net';
import { exitNameOf, explain } from '../../runtime/command/mod.ts';
import type { StateFolder } from '../state-folder.ts';
import { type Message, onLines, type Request, sendLine } from './messages.ts';
import type { Supervisor } from './supervisor.ts';

export interface ControlServer {
  /** Resolves when every answer was sent and the socket is removed. */
  close(): Promise<void>;
}

/** `onDown` is called after the cluster has stopped and the answer was sent. */
export function serveControl(
  folder: StateFolder,
  supervisor: Supervisor,
  onDown: () => void,
): Promise<ControlServer> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
    // A lost connection means that the command was interrupted. Its request is still carried out.
    socket.on('error', () => undefined);
    onLines(socket, (value) => void answer(socket, value as Request, { supervisor, onDown }));
  });
  const close = async (): Promise<void> => {
    await new Promise((resolve) => {
      server.close(resolve);
      for (const socket of sockets) socket.destroySoon();
    });
  };
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(folder.socket, () => resolve({ close }));
  });
}

interface Answering {
  readonly supervisor: Supervisor;
  readonly onDown: () => void;
}

async function answer(
  socket: Socket,
  request: Request,
  { supervisor, onDown }: Answering,
): Promise<void> {
  const say = (message: Message): void => sendLine(socket, message);
  const unwatch = supervisor.watch((event) => say({ event }));
  const gone = new AbortController();
  socket.on('close', () => gone.abort());
  try {
    await fulfil(request, supervisor, gone.signal);
    say({ done: supervisor.status() });
  } catch (error) {
    const exit = exitNameOf(error);
    if (exit === 'Bug') throw error;
    say({ failed: { exit, message: explain(error) } });
  } finally {
    unwatch();
    socket.end();
  }
  if (request.want === 'down') onDown();
}

async function fulfil(
  request: Request,
  supervisor: Supervisor,
  signal: AbortSignal,
): Promise<void> {
  switch (request.want) {
    case 'status':
      return;
    case 'apply':
      await supervisor.apply(request.desired);
      return supervisor.allReady(signal);
    case 'down':
      return supervisor.down();
    case 'stop':
      return supervisor.stop(request.pod);
    case 'start':
      return supervisor.start(request.pod, signal);
    case 'kill':
      return supervisor.kill(request.pod);
  }
}
