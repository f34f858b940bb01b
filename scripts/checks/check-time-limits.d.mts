export function findTimeLimits(source: string): { line: number; text: string }[];
