// Turns Marathon's error responses into errors with a code and a hint.

import { explainErrors, explainMessage, hasMistypedPlaceholder } from '#protocols/marathon/definition/explain';
import { suggestRoleEdit } from '#protocols/marathon/definition/role-hint';
import type { ErrorBody } from '#protocols/marathon/types';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import {
  adviseFillingIn,
  chooseDeployWording,
  chooseDestinationWording,
  chooseWording,
  describeNextAttempt,
  nameSettings,
} from '#support/wording';

/**
 * Converts an error response of Marathon, with all its details.
 * @param sent the body of the request, which the errors are about
 */
export function marathonError(
  method: string,
  path: string,
  status: number,
  text: string,
  sent?: unknown,
): DevclusterError {
  const body = parseBody(text);
  const message = [explainMessage(body.message), ...formatErrorDetails(body, sent)].join('\n');
  const details = { status, ...body };
  if (status === 404)
    return new DevclusterError('notFound', 'MARATHON_NOT_FOUND', message, {
      hint: adaptCommands('See `devcluster apps`.'),
      details,
    });
  if (status === 409) {
    const ids = body.deployments?.map(({ id }) => id).join(', ');
    const hint = ids ? hintOnLock() : 'Choose another id, or remove what has this one.';
    const text = ids ? `${message}\nLocked by deployment ${ids}` : message;
    return new DevclusterError('conflict', 'MARATHON_CONFLICT', text, { hint, details });
  }
  if (status === 403 && /of running deployments/.test(message))
    return new DevclusterError('missing', 'MARATHON_REFUSED', message, { hint: hintOnLock(), details });
  if (status === 401 || status === 403)
    return new DevclusterError(
      'missing',
      'MARATHON_REFUSED',
      status === 401
        ? `Marathon requires authentication (401${body.message ? `: ${body.message}` : ''})`
        : `Marathon doesn't permit this to you (403${body.message ? `: ${body.message}` : ''})`,
      { hint: adaptCommands('Give a user and password, or a token, with `devcluster target add`.'), details },
    );
  // Upstream Marathon responds with 500 to a constraint whose operator is in lowercase.
  if (status < 500 || /^illegal constraint specification/.test(body.message))
    return new DevclusterError('usage', 'MARATHON_INVALID', `Marathon refused the definition (${status}): ${message}`, {
      hint: chooseRejectionHint(message, path, hasMistypedPlaceholder(body.details, sent)),
      details,
    });
  return new DevclusterError(
    'unexpected',
    'MARATHON_ERROR',
    `${method} ${path}: Marathon answered ${status}: ${message}`,
    { details },
  );
}

/** Formats the `details` of an error response, a list of fields or a text, as indented lines. */
function formatErrorDetails({ details }: ErrorBody, sent: unknown): string[] {
  if (Array.isArray(details))
    return explainErrors(details, sent).map((detail) => `  ${detail.path}: ${detail.errors.join('; ')}`);
  return typeof details === 'string' ? [`  ${details}`] : [];
}

/** The command line adds the option that gets past a lock, since that differs from command to command. */
function hintOnLock(): string {
  return chooseWording({
    cli: `Wait until the other deployment is done, then ${describeNextAttempt('try again')}.`,
    library: 'Wait for the other deployment, or replace it by passing { force: true }.',
  });
}

/** Chooses a hint for a rejected definition. Marathon's errors have no codes, so this goes by its message. @internal */
export function chooseRejectionHint(message: string, path: string, hasPlaceholder: boolean): string {
  const [, group] = /^\/v2\/(?:groups\/([^/?]+)|apps\/([^/?%]+)(?:\/|%2F))/.exec(path)?.filter(Boolean) ?? [];
  const roleEdit = suggestRoleEdit(message, group);
  if (roleEdit) return roleEdit;
  if (/persistent volumes (?:configured may not|can not be) change/i.test(message))
    return adaptCommands`Its processors, memory, disk and ports are reserved with its data. Keep them, or deploy another app beside it. On your own cluster, which has a trash, you can also run \`devcluster remove\`, ${describeNextAttempt('deploy it again')}, and get the data back with \`devcluster trash restore\`.`;
  if (/change the role for existing reservations/.test(message))
    return `Keep its role, or accept that with ${chooseWording({ cli: adaptCommands('`devcluster deploy --force`'), library: "putApp's option `force`" })}.`;
  if (/acceptedResourceRoles can only contain/.test(message))
    return chooseDestinationWording({
      cluster: adaptCommands(
        'For slave_public on a local cluster, add `platform: dcos` to devcluster.yml and run `devcluster up`. Otherwise an app may only accept "*" and its own `role`.',
      ),
      target: 'An app may only accept "*" and its own `role`, so correct `acceptedResourceRoles`.',
    });
  if (/got \*, expected one of: \[slave_public/.test(message))
    return `This Marathon has the role slave_public, as on DC/OS. ${chooseDeployWording({ deploy: 'Deploy the app again, from a', save: 'Save the' })} definition without \`role\`.`;
  if (hasPlaceholder)
    return chooseDestinationWording({
      cluster: `Give the placeholder a value under \`variables\` in ${nameSettings()}, or write "{{env.NAME}}" for a variable of your shell.`,
      target: adviseFillingIn(),
    });
  return 'Correct the definition; the paths name the fields at fault.';
}

function parseBody(text: string): ErrorBody {
  try {
    const body = JSON.parse(text) as ErrorBody;
    if (typeof body?.message === 'string') return body;
  } catch {
    // Proxies and servlet containers respond with text or HTML.
  }
  return { message: text.slice(0, 500) || 'no further explanation' };
}
