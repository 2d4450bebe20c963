type Parameters = Record<string, string | undefined>;

export const route: Record<string, string>;
export function go(changes: Parameters, options?: { replace?: boolean }): void;
export function passesFilter(...texts: unknown[]): boolean;
