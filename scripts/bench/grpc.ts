/**
 * A gRPC client for the load generator. It takes little CPU time, because it shares the
 * processor with the servers that it measures: Node's own HTTP/2 client takes several times as
 * much. It knows as much of HTTP/2 (RFC 9113) as calls with one request need, and reads no
 * headers: a call succeeded if it was answered with a message.
 */
import type { Socket } from 'node:net';

/** Frame types, flags and settings that are used here. */
const DATA = 0x0;
const HEADERS = 0x1;
const RESET = 0x3;
const SETTINGS = 0x4;
const PING = 0x6;
const WINDOW_UPDATE = 0x8;
const ACK = 0x1;
const END_STREAM = 0x1;
const END_HEADERS = 0x4;
const INITIAL_WINDOW = 0x4;

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
const FRAME_HEAD_BYTES = 9;
/** A flag for compression, and the length of the message. */
const PREFIX_BYTES = 5;
/** The limits of a server that has not announced others. */
const FRAME_BYTES = 16_384;
const WINDOW_BYTES = 65_535;
const MAX_WINDOW_BYTES = 2 ** 31 - 1;

interface Call {
  readonly onEnd: (isOk: boolean) => void;
  readonly onData: ((bytes: Buffer) => void) | undefined;
  unsent: Buffer;
  /** How much the server has added to the first window of this call, minus the bytes sent. */
  credit: number;
  isAnswered: boolean;
}

interface Target {
  readonly host: string;
  readonly method: string;
  /** The token of a user, which is sent only over TLS. */
  readonly token?: string | undefined;
}

export class GrpcConnection {
  readonly #socket: Socket;
  readonly #calls = new Map<number, Call>();
  /** Those whose message waits for a window. */
  readonly #blocked = new Map<number, Call>();
  #headers: Buffer;
  readonly #repeatedHeaders: Buffer;
  #nextId = 1;
  #window = WINDOW_BYTES;
  #callWindow = WINDOW_BYTES;
  /** Received bytes that were not yet given back to the server's window. */
  #received = 0;
  #output: Buffer[] = [];
  #kept: Buffer | undefined;

  /** All calls use one method, such as `/etcdserverpb.KV/Put`. */
  constructor(socket: Socket, target: Target) {
    this.#socket = socket;
    this.#headers = firstHeaders(target);
    this.#repeatedHeaders = target.token === undefined ? REPEATED_HEADERS : REPEATED_WITH_TOKEN;
    const settings = Buffer.alloc(6);
    settings.writeUInt16BE(INITIAL_WINDOW);
    settings.writeUInt32BE(MAX_WINDOW_BYTES, 2);
    this.#write(PREFACE);
    this.#write(frame(SETTINGS, 0, 0, settings));
    this.#write(frame(WINDOW_UPDATE, 0, 0, uint32(MAX_WINDOW_BYTES - WINDOW_BYTES)));
    socket.on('data', (bytes) => this.#take(bytes));
  }

  /** `onData` gets the bytes of the responses as they arrive. */
  call(message: Buffer, onEnd: (isOk: boolean) => void, onData?: (bytes: Buffer) => void): void {
    const id = this.#nextId;
    this.#nextId += 2;
    const unsent = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
    unsent.writeUIntBE(message.length, 0, PREFIX_BYTES);
    unsent.set(message, PREFIX_BYTES);
    const call: Call = { onEnd, onData, unsent, credit: 0, isAnswered: false };
    this.#calls.set(id, call);
    this.#write(frame(HEADERS, END_HEADERS, id, this.#headers));
    this.#headers = this.#repeatedHeaders;
    this.#sendMessage(id, call);
  }

  /** Sends as much of the message as the server's windows allow. */
  #sendMessage(id: number, call: Call): void {
    while (call.unsent.length > 0) {
      const window = Math.min(this.#window, this.#callWindow + call.credit);
      const length = Math.min(call.unsent.length, FRAME_BYTES, window);
      if (length <= 0) {
        this.#blocked.set(id, call);
        return;
      }
      const flags = length === call.unsent.length ? END_STREAM : 0;
      this.#write(frame(DATA, flags, id, call.unsent.subarray(0, length)));
      call.unsent = call.unsent.subarray(length);
      call.credit -= length;
      this.#window -= length;
    }
    this.#blocked.delete(id);
  }

  /** Frames of the same turn of the event loop leave in one write. */
  #write(bytes: Buffer): void {
    if (this.#output.length === 0) {
      queueMicrotask(() => {
        this.#socket.write(Buffer.concat(this.#output));
        this.#output = [];
      });
    }
    this.#output.push(bytes);
  }

  #take(bytes: Buffer): void {
    let rest = this.#kept === undefined ? bytes : Buffer.concat([this.#kept, bytes]);
    while (rest.length >= FRAME_HEAD_BYTES) {
      const end = FRAME_HEAD_BYTES + rest.readUIntBE(0, 3);
      if (rest.length < end) break;
      this.#takeFrame(rest.subarray(0, end));
      rest = rest.subarray(end);
    }
    this.#kept = rest.length === 0 ? undefined : rest;
  }

  #takeFrame(bytes: Buffer): void {
    const [type, flags] = [bytes.readUInt8(3), bytes.readUInt8(4)];
    const id = bytes.readUInt32BE(5);
    const payload = bytes.subarray(FRAME_HEAD_BYTES);
    if (type === DATA) this.#takeData(id, payload);
    if (type === SETTINGS && flags !== ACK) this.#takeSettings(payload);
    if (type === PING && flags !== ACK) this.#write(frame(PING, ACK, 0, payload));
    if (type === WINDOW_UPDATE) this.#widen(id, payload.readUInt32BE());
    const isLast = (type === DATA || type === HEADERS) && (flags & END_STREAM) !== 0;
    if (isLast || type === RESET) this.#end(id);
  }

  #takeData(id: number, payload: Buffer): void {
    const { length } = payload;
    const call = this.#calls.get(id);
    if (call !== undefined && length > 0) call.isAnswered = true;
    call?.onData?.(payload);
    this.#received += length;
    if (this.#received < MAX_WINDOW_BYTES / 2) return;
    this.#write(frame(WINDOW_UPDATE, 0, 0, uint32(this.#received)));
    this.#received = 0;
  }

  #takeSettings(payload: Buffer): void {
    for (let at = 0; at < payload.length; at += 6) {
      if (payload.readUInt16BE(at) === INITIAL_WINDOW) {
        this.#callWindow = payload.readUInt32BE(at + 2);
      }
    }
    this.#write(frame(SETTINGS, ACK, 0, Buffer.alloc(0)));
    this.#continueBlocked();
  }

  #widen(id: number, bytes: number): void {
    const call = this.#calls.get(id);
    if (id === 0) this.#window += bytes;
    else if (call !== undefined) call.credit += bytes;
    this.#continueBlocked();
  }

  #continueBlocked(): void {
    for (const [id, call] of this.#blocked) this.#sendMessage(id, call);
  }

  #end(id: number): void {
    const call = this.#calls.get(id);
    this.#calls.delete(id);
    this.#blocked.delete(id);
    call?.onEnd(call.isAnswered);
  }
}

/** The start of a Protocol Buffers field of bytes: its number and type, and its length. */
export function bytesField(number: number, length: number): Buffer {
  const bytes = [number * 8 + 2];
  let rest = length;
  for (; rest > 127; rest = Math.floor(rest / 128)) bytes.push((rest % 128) + 128);
  return Buffer.from([...bytes, rest]);
}

function frame(type: number, flags: number, id: number, payload: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(FRAME_HEAD_BYTES + payload.length);
  bytes.writeUIntBE(payload.length, 0, 3);
  bytes.writeUInt8(type, 3);
  bytes.writeUInt8(flags, 4);
  bytes.writeUInt32BE(id, 5);
  bytes.set(payload, FRAME_HEAD_BYTES);
  return bytes;
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/**
 * `:method: POST` and the scheme have a number in HPACK's static table (RFC 7541). The other
 * headers are sent in full once, and the server gives them numbers from 62, the last one first.
 */
function firstHeaders({ host, method, token }: Target): Buffer {
  return Buffer.concat([
    Buffer.from([0x83, token === undefined ? 0x86 : 0x87]),
    Buffer.from([0x44]),
    text(method),
    Buffer.from([0x41]),
    text(host),
    Buffer.from([0x5f]),
    text('application/grpc'),
    Buffer.from([0x40]),
    text('te'),
    text('trailers'),
    ...(token === undefined ? [] : [Buffer.from([0x40]), text('token'), text(token)]),
  ]);
}

const REPEATED_HEADERS = Buffer.from([0x83, 0x86, 0xc1, 0xc0, 0xbf, 0xbe]);
const REPEATED_WITH_TOKEN = Buffer.from([0x83, 0x87, 0xc2, 0xc1, 0xc0, 0xbf, 0xbe]);

/** Up to 126 characters, so that the length is one byte. */
function text(value: string): Buffer {
  return Buffer.concat([Buffer.from([value.length]), Buffer.from(value)]);
}
