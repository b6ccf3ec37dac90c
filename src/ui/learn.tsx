/** Entry point of the offline HTML file, which has the course, the labs and recorded runs. */
import { render } from 'preact';
import { Shell } from './app/shell.tsx';
import { STUDY_VIEWS } from './app/study-views.ts';

const page = document.getElementById('page');
if (page !== null) render(<Shell views={STUDY_VIEWS} />, page);
