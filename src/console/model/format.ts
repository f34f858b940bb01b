/** MiB, as Marathon and Mesos count memory. */
export function formatMemory(mib: number): string {
  if (mib >= 1024) return `${round(mib / 1024)} GB`;
  return `${round(mib)} MB`;
}

function round(value: number): string {
  return value >= 100 ? value.toFixed(0) : String(Number(value.toFixed(value >= 10 ? 1 : 2)));
}

export function formatCpus(cpus: number): string {
  return String(Number(cpus.toFixed(2)));
}

/** How long something lasted, or how long ago it was: its two largest units at most. */
export function formatDuration(seconds: number): string {
  const whole = Math.max(0, Math.round(seconds));
  if (whole < 60) return `${whole} s`;
  const minutes = Math.floor(whole / 60);
  if (minutes < 60) return minutes < 10 && whole % 60 ? `${minutes} min ${whole % 60} s` : `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  if (hours < 24) return minutes % 60 ? `${hours} h ${minutes % 60} min` : `${hours} h`;
  const days = Math.floor(hours / 24);
  return hours % 24 && days < 10 ? `${days} d ${hours % 24} h` : `${days} d`;
}

const clock = new Intl.DateTimeFormat(undefined, {
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  hour12: false,
});
const day = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'medium', hour12: false });

export function formatTime(time: number | string): string {
  return clock.format(new Date(time));
}

export function formatDate(time: number | string): string {
  return day.format(new Date(time));
}

/** `TASK_RUNNING` → `running`. */
export function formatState(state: string): string {
  if (state === 'TASK_STAGING') return 'starting';
  return state
    .replace(/^TASK_/, '')
    .toLowerCase()
    .replaceAll('_', ' ');
}

export function plural(count: number, one: string, many = `${one}s`): string {
  return `${count.toLocaleString('en')} ${count === 1 ? one : many}`;
}
