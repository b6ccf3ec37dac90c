/** The web UI that every replica serves at `/ui/`. */
import { render } from 'preact';
import { Footer } from './app/footer.tsx';
import { Shell } from './app/shell.tsx';
import { VIEWS } from './app/views.ts';

const page = document.getElementById('page');
if (page !== null) render(<Shell views={VIEWS} footer={<Footer />} />, page);
