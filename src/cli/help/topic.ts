/** The form of the texts in topics/. Their command lines are adapted to the program's name when they are printed. */

export interface Explanation {
  /** Says what the command does, in whole sentences. */
  description: string;
  /** Command lines, each under a phrase that says what it does. */
  examples: Readonly<Record<string, string>>;
  /** Paragraphs that follow the examples. */
  notes?: readonly string[];
  /** What --yes does, if that isn't only to answer questions. */
  yesSummary?: string;
  /** The page of the manual, relative to docs/. */
  page: string;
}

/** The help of an action, such as `snapshot save`. Its page is the command's, unless it names another. */
export interface ActionTopic extends Omit<Explanation, 'page'>, Partial<Pick<Explanation, 'page'>> {
  /** The action's line in the command's list of actions. */
  summary: string;
  /** The summaries of the arguments that follow the action, by their form in the usage: `<name>` or `[name]`. */
  arguments?: Readonly<Record<string, string>>;
  /** The long names of the command's options that apply to this action. */
  options?: readonly string[];
}

/** The help of a command whose first argument is an action. It shows the first example of each action. */
interface TopicWithActions extends Pick<Explanation, 'description' | 'page'> {
  actions: Readonly<Record<string, ActionTopic>>;
}

export type Topic = Explanation | TopicWithActions;
