type Options = { seconds: number; cause?: unknown; ask?: () => Promise<unknown> };

export function reading(
  path: string,
  options: Options,
): { value: any; error: Error | null; isLoaded: boolean };
