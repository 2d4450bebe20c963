type Options = { method?: string; body?: object; signal?: AbortSignal; accept?: string };

export function request(path: string, options?: Options): Promise<Response>;
export function requestJSON<Value>(path: string, options: Options): Promise<Value>;
export function openSocket(path: string, protocol: string): WebSocket;

export class Refusal extends Error {
  constructor(status: number, message: string);
}
