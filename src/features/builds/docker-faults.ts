// Recognises the failures of pulls and builds that no edit of an image's name or a Dockerfile fixes.
// Each pattern has a space, so that it can't match a part of an image's name.

/** A fault of the machine, its network or the registry. */
export type DockerFault =
  { type: 'unreachable' | 'unknown-host'; registry: string } | { type: keyof typeof otherFaults };

/** Matches the errors of Go's network packages, which Docker, containerd and BuildKit quote. */
const networkError =
  /\b(dial|read|proxyconnect) (tcp|udp)|i\/o timeout|TLS handshake timeout|Client\.Timeout exceeded|": context deadline exceeded/;

const otherFaults = {
  'full-disk': {
    message: /no space left on device/,
    remedy: "Free some space on Docker's disk; `docker system df` shows what takes it.",
  },
  'rate-limit': {
    message: /toomanyrequests: |429 Too Many Requests/,
    remedy: 'The registry limits pulls. Wait, or `docker pull` the image after `docker login`.',
  },
  certificate: {
    message: /x509: /,
    remedy:
      "Docker doesn't trust the registry's certificate. Check this machine's proxy, and Docker's CA certificates.",
  },
  architecture: {
    message: /no matching manifest for /,
    remedy:
      "The image doesn't exist for Docker's architecture. Choose a tag that does, or `docker pull --platform linux/amd64` it yourself if Docker can emulate that.",
  },
};

export function classifyDockerFault(message: string): DockerFault | undefined {
  if (!networkError.test(message)) {
    const types = Object.keys(otherFaults) as (keyof typeof otherFaults)[];
    const type = types.find((each) => otherFaults[each].message.test(message));
    return type && { type };
  }
  const registry = /https?:\/\/(?:[^\s/@]+@)?([^\s/"]+)/.exec(message)?.[1] ?? 'the registry';
  // A misspelt host fails just like a company's host off the VPN. Docker Hub's hosts aren't written by the user.
  const mayBeMisspelt = message.includes('no such host') && !/\.docker\.(io|com)$/.test(registry);
  return { type: mayBeMisspelt ? 'unknown-host' : 'unreachable', registry };
}

export function describeDockerRemedy(fault: DockerFault): string {
  if (!('registry' in fault)) return otherFaults[fault.type].remedy;
  return fault.type === 'unknown-host'
    ? `Correct ${fault.registry} if it is misspelt. Otherwise check this machine's network and VPN.`
    : `Docker can't reach ${fault.registry}. Check this machine's network and VPN, Docker's proxy settings, and that address.`;
}
