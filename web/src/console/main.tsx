// The entry point of the admin console.

import './signin/capture';
import '../style/tokens.css';
import './console.css';
import { render } from 'preact';
import { showTheme } from '../theme';
import { startSession } from './session';
import { App } from './shell/app';

showTheme();
startSession();
render(<App />, document.body);
