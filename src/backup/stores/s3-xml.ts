/** Reads the XML of S3's responses. */
import { parseXml, XmlElement } from '@rgrove/parse-xml';

/** `undefined` if the text is not XML, such as the error page of a proxy. */
export function xmlOf(text: string): XmlElement | undefined {
  try {
    return text === '' ? undefined : (parseXml(text.trimStart()).root ?? undefined);
  } catch {
    return undefined;
  }
}

export function childrenOf(parent: XmlElement | undefined, name: string): readonly XmlElement[] {
  const elements = parent?.children.filter((child) => child instanceof XmlElement) ?? [];
  return elements.filter((child) => child.name === name);
}

export function textOf(parent: XmlElement | undefined, name: string): string {
  return childrenOf(parent, name)[0]?.text ?? '';
}
