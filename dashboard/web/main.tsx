/** Starts the page: asks who is logged in, then shows the login or the cluster. */
import { render } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import type { Session } from './answers.ts';
import { session, useApi } from './api.ts';
import { Frame } from './frame.tsx';
import { LoginPage } from './pages/login.tsx';
import { theme } from './parts/preferences.tsx';
import { Loaded } from './parts/states.tsx';
import { useStore } from './store.ts';
import { language } from './texts/language.ts';

function App() {
  const current = useStore(session);
  const reading = useApi<Session>(current === undefined ? '/session' : undefined, 3000);
  const look = [useStore(language), useStore(theme)] as const;
  useLayoutEffect(() => {
    document.documentElement.lang = look[0];
    document.documentElement.dataset['theme'] = look[1];
  }, [...look]);
  useEffect(() => {
    if (reading.data !== undefined) session.set(reading.data);
  }, [reading.data]);
  if (current === undefined) {
    return (
      <main class="login">
        <Loaded reading={reading}>{() => null}</Loaded>
      </main>
    );
  }
  return current.person === null ? <LoginPage session={current} /> : <Frame session={current} />;
}

render(<App />, document.body);
