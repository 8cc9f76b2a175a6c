/** A person at a real Chromium, at 1,280 pixels. It counts their clicks and notes what goes wrong. */
import { execFileSync } from 'node:child_process';
import { AxeBuilder } from '@axe-core/playwright';
import {
  type Browser,
  type BrowserContextOptions,
  chromium,
  type Locator,
  type Page,
} from 'playwright-core';

export function launchChromium(): Promise<Browser> {
  const program = process.env['GANTRY_CHROMIUM'] ?? 'chromium';
  return chromium.launch({
    executablePath: execFileSync('sh', ['-c', 'command -v "$0"', program], {
      encoding: 'utf8',
    }).trim(),
    args: ['--disable-gpu', '--disable-quic', '--disable-background-networking'],
  });
}

export class Viewer implements AsyncDisposable {
  readonly page: Page;
  /** Errors of scripts, violations of the content policy, alerts, and requests to other hosts. */
  readonly faults: string[] = [];
  clicks = 0;
  /** Reaches each target with the Tab key, and presses Enter or Space instead of clicking. */
  isByKeyboard = false;
  readonly #url: string;

  private constructor(page: Page, url: string) {
    this.page = page;
    this.#url = url;
    page.setDefaultTimeout(30_000);
    page.on('pageerror', (error) => this.faults.push(error.stack ?? error.message));
    page.on('dialog', (dialog) => {
      this.faults.push(`alert: ${dialog.message()}`);
      void dialog.dismiss();
    });
    page.on('console', (message) => {
      if (/Content Security|Trusted/.test(message.text())) this.faults.push(message.text());
    });
    page.on('request', (request) => {
      if (new URL(request.url()).origin !== new URL(url).origin) this.faults.push(request.url());
    });
  }

  static async at(
    browser: Browser,
    url: string,
    options: BrowserContextOptions = {},
  ): Promise<Viewer> {
    const context = await browser.newContext({
      viewport: { width: 1280, height: 800 },
      locale: 'en',
      ...options,
    });
    return new Viewer(await context.newPage(), url);
  }

  /** As if the address had been pasted from a chat. */
  async open(view = '/'): Promise<void> {
    await this.page.goto('about:blank');
    await this.page.goto(`${this.#url}#${view}`);
    await this.settle();
  }

  /** Waits until nothing is loading. */
  async settle(): Promise<void> {
    await this.page.locator('h1').waitFor();
    await this.page.locator('.loading').first().waitFor({ state: 'detached' });
  }

  async click(target: Locator): Promise<void> {
    this.clicks++;
    if (!this.isByKeyboard) return target.first().click();
    await target.first().waitFor();
    for (
      let tabs = 0;
      (await target.first().and(this.page.locator(':focus')).count()) === 0;
      tabs++
    ) {
      if (tabs === 300) throw new Error(`The Tab key does not reach ${String(target)}`);
      await this.page.keyboard.press('Tab');
    }
    const isBox = (await target.first().getAttribute('type')) === 'checkbox';
    return this.page.keyboard.press(isBox ? 'Space' : 'Enter');
  }

  link(name: string | RegExp): Locator {
    return this.page.getByRole('link', { name, exact: true });
  }

  button(name: string | RegExp): Locator {
    return this.page.getByRole('button', { name, exact: true });
  }

  /** The notices that show findings of this kind. */
  notice(kind: string): Locator {
    return this.page.locator(`[data-kind="${kind}"]`);
  }

  text(selector = 'main'): Promise<string> {
    return this.page.locator(selector).first().innerText();
  }

  /** Types into the search box, and presses Enter. */
  async search(text: string): Promise<void> {
    await this.page.keyboard.press('/');
    await this.page.keyboard.insertText(text);
    await this.page.keyboard.press('Enter');
  }

  /** What axe finds, and whether the page is wider than the window. */
  async findBarriers(): Promise<string[]> {
    const { violations } = await new AxeBuilder({ page: this.page }).setLegacyMode().analyze();
    const isTooWide = await this.page.evaluate<boolean>(
      'document.documentElement.scrollWidth > innerWidth',
    );
    return [
      ...violations.map(
        ({ id, nodes }) => `${id}: ${nodes[0]?.html.slice(0, 200)} ${nodes[0]?.failureSummary}`,
      ),
      ...(isTooWide ? ['too wide'] : []),
    ];
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.page.context().close();
  }
}
