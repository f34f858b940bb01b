import { valueOr } from '../../../support/errors.ts';

export const isRegExp = (text: string) => valueOr(() => new RegExp(text), undefined) !== undefined;

const wholeNumber = /^[+-]?\d{1,10}$/;

/** The errors of one constraint as written in a definition; empty if it is valid. */
export function constraintErrors(constraint: readonly string[]): string[] {
  const [field, given, value] = constraint;
  if (constraint.length < 2 || constraint.length > 3 || given === undefined)
    return ['Each constraint must have either 2 or 3 fields'];
  if (!field) return ['illegal constraint specification'];
  switch (given.toUpperCase()) {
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
      return isRegExp(value) ? [] : ['is not a valid regular expression'];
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
