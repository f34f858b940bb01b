// Reads elements from XML that may be malformed or cut off, and never fails. The reader builds no tree and decodes no
// entities. It only finds elements without attributes, and an element ends at the first closing tag of its name.

export interface XmlElement {
  name: string;
  /** The text between the opening tag and the next tag. It isn't trimmed. */
  text: string;
}

const comment = /<!--.*?(-->|$)/gs;
const openingTagWithText = /<([\w.-]+)>([^<]*)/g;
const textAfterTag = />([^<]*)/g;

const matchElements = (names: readonly string[]): RegExp => new RegExp(`<(${names.join('|')})>.*?(</\\1>|$)`, 'gs');

export function removeComments(xml: string): string {
  return xml.replace(comment, '');
}

/** Returns the markup of each element with one of these names. An unclosed element runs to the end. */
export function extractElements(xml: string, ...names: string[]): string[] {
  return xml.match(matchElements(names)) ?? [];
}

/** Removes the elements that {@link extractElements} finds. */
export function removeElements(xml: string, ...names: string[]): string {
  return xml.replace(matchElements(names), '');
}

/** Removes the elements with these names, but keeps an unclosed element and all that follows it. */
export function removeClosedElements(xml: string, ...names: string[]): string {
  return xml.replace(matchElements(names), (element, _name, closingTag) => (closingTag ? '' : element));
}

/** Lists the elements at all depths, in the document's order. */
export function listElements(xml: string): XmlElement[] {
  return [...xml.matchAll(openingTagWithText)].map(([, name = '', text = '']) => ({ name, text }));
}

/** Lists the text of each element with this name. */
export function listTexts(xml: string, name: string): string[] {
  return listElements(xml).flatMap((element) => (element.name === name ? element.text : []));
}

/** Lists the text after each tag, also after closing tags and tags with attributes. */
export function listAllTexts(xml: string): string[] {
  return [...xml.matchAll(textAfterTag)].map(([, text = '']) => text);
}

export function hasElement(xml: string, name: string): boolean {
  return xml.includes(`<${name}>`);
}

/** Removes the text of the elements that pass the test, and keeps their tags. */
export function removeTexts(xml: string, shouldRemove: (element: XmlElement) => boolean): string {
  return xml.replace(openingTagWithText, (whole, name, text) => (shouldRemove({ name, text }) ? `<${name}>` : whole));
}
