/** Footer links to the API docs and the offline course. */
import type { JSX } from 'preact';
import { texts } from './language.ts';

const TEXT = texts(
  { api: 'The API', course: 'Save the course as one file' },
  { api: 'API 文档', course: '下载离线版课程' },
);

export function Footer(): JSX.Element {
  const { api, course } = TEXT.value;
  return (
    <>
      <a href="../docs">{api}</a>
      <a href="learn.html" download="paxos.html">
        {course}
      </a>
    </>
  );
}
