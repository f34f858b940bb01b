import { type ComponentChildren, cloneElement, isValidElement, toChildArray } from 'preact';

/** Browsers don't break lines after these characters, which separate the words of ids, paths and host names. */
const afterSeparator = /(?<=\w[./_:=@#])(?=[a-z])|(?<=[a-z][./_:=@#])(?=\d)/i;

/** Lets long names wrap between their words. Text inside other components stays as it is. */
export function Breakable({ children }: { children: ComponentChildren }) {
  return <>{addLineBreaks(children)}</>;
}

function addLineBreaks(children: ComponentChildren): ComponentChildren[] {
  return toChildArray(children).map((child) => {
    if (typeof child === 'string')
      return child.split(afterSeparator).flatMap((part, i) => (i === 0 ? [part] : [<wbr key={i} />, part]));
    const isElement = isValidElement(child) && typeof child.type === 'string';
    return isElement ? cloneElement(child, {}, addLineBreaks(child.props.children)) : child;
  });
}
