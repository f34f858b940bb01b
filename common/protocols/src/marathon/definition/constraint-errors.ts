/** Validates placement constraints, with Marathon's own messages. */
import { findPatternProblem } from '../patterns/match.ts';

/** The errors of a regular expression. @param invalidMessage upstream's message for one that Java rejects */
export function validatePattern(pattern: string, invalidMessage: string): string[] {
  const problem = findPatternProblem(pattern);
  // Stored definitions may have a pattern that only JavaScript accepts, and rollbacks, the trash and snapshots send them
  // like new ones. So the API accepts such a pattern, and it is rejected where definitions are read from the user.
  if (!problem || problem.isAccepted) return [];
  return [problem.code === 'invalid' ? invalidMessage : problem.reason];
}

const wholeNumber = /^[+-]?\d{1,10}$/;

/** The errors of one constraint as written in a definition; empty if it is valid. */
export function validateConstraint(constraint: readonly string[]): string[] {
  const [field, operator, value] = constraint;
  if (constraint.length < 2 || constraint.length > 3 || operator === undefined)
    return ['Each constraint must have either 2 or 3 fields'];
  if (!field) return ['illegal constraint specification'];
  switch (operator.toUpperCase()) {
    case 'UNIQUE':
      return value === undefined ? [] : ['UNIQUE does not accept a value'];
    case 'CLUSTER':
      return [];
    case 'GROUP_BY':
      return value === undefined || wholeNumber.test(value)
        ? []
        : ['GROUP BY must define an integer value or else no value at all'];
    case 'MAX_PER':
      return value !== undefined && wholeNumber.test(value) ? [] : ['MAX_PER requires an integer value'];
    case 'LIKE':
    case 'UNLIKE':
      if (value === undefined) return ['LIKE and UNLIKE require a non-empty, regular expression value'];
      return validatePattern(value, 'is not a valid regular expression');
    case 'IS':
      return /^[a-zA-Z0-9_/.-]*$/.test(value ?? '')
        ? []
        : [
            'IS only supports Mesos text and float values (see http://mesos.apache.org/documentation/latest/attributes-resources/)',
          ];
    default:
      return ['operator must be one of the following UNIQUE, CLUSTER, GROUP_BY, LIKE, MAX_PER, UNLIKE or IS'];
  }
}
