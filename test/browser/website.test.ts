/** The documentation site in Chromium, served below a path as a Git host would serve it. */
import { execFileSync } from 'node:child_process';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readTree, root } from '../../tools/tree.ts';
import { pageOf } from '../../tools/website/pages.ts';
import { serveSite } from '../../tools/website/serve.ts';
import { launchChromium, Viewer } from './viewer.ts';

const BASE = '/gantry/';
let browser: Browser;
let server: Server;
let url: string;

beforeAll(async () => {
  execFileSync('make', ['docs', `ARGS=--base ${BASE}`], { cwd: root });
  server = await serveSite(join(root, 'tools/website/site/dist'), BASE, 0);
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${BASE}`;
  browser = await launchChromium();
});

afterAll(async () => {
  await browser.close();
  server.close();
});

async function open(page: string): Promise<Viewer> {
  const viewer = await Viewer.at(browser, url);
  await viewer.page.goto(url + page);
  // Before that, the buttons do nothing.
  await viewer.page.waitForFunction('document.querySelector("#app").__vue_app__ !== undefined');
  return viewer;
}

test.each([
  ['', 'force election', '#gantry-admin-broker-force-election'],
  ['', 'queueFor', '/client.html#'],
  ['docs/zh-CN/', '主从切换', 'docs/zh-CN/guides/local-cluster.html#体验主从切换'],
])('the search on /%s finds %s', async (start, query, address) => {
  await using viewer = await open(start);
  await viewer.click(viewer.page.locator('#local-search button'));
  await viewer.page.locator('#localsearch-input').fill(query);
  await viewer.click(viewer.page.locator('.VPLocalSearchBox a.result'));
  await expect.poll(() => decodeURI(viewer.page.url())).toContain(address);
  await expect.poll(() => viewer.text()).toMatch(new RegExp(query.replace(' ', '.'), 'i'));
  expect(viewer.faults).toEqual([]);
});

test('the sidebar leads to a guide, and its link to the source of an example', async () => {
  await using viewer = await open('');
  await viewer.click(viewer.page.locator('.VPSidebar').getByText('A cluster on your machine'));
  await expect.poll(() => viewer.text('h1')).toContain('A cluster on your machine');
  await viewer.click(viewer.link('examples/quickstart.yaml'));
  await expect.poll(() => viewer.text()).toContain('kind: RocketMQCluster');
  expect(viewer.faults).toEqual([]);
});

test('the language switch leads to the Chinese pages', async () => {
  await using viewer = await open('');
  await viewer.page.getByRole('button', { name: 'Change language' }).hover();
  await viewer.click(viewer.page.locator('.VPNavBarTranslations a'));
  await expect.poll(() => viewer.text('.VPSidebar')).toContain('从 RocketMQ 迁移');
  expect(await viewer.page.locator('html').getAttribute('lang')).toBe('zh-CN');
});

test('each diagram is drawn, with nothing from another host', async () => {
  const files = new Map(readTree().map(({ path, text }) => [path, text]));
  const pages = [...files]
    .map(([path, text]) => ({ path, count: text.match(/^```mermaid$/gm)?.length ?? 0 }))
    .filter(({ path, count }) => path.endsWith('.md') && count > 0);
  expect(pages).not.toEqual([]);
  for (const { path, count } of pages) {
    await using viewer = await open(pageOf(path, files).replace(/md$/, 'html'));
    const drawn = viewer.page.locator('[data-diagram] > svg');
    await expect.poll(() => drawn.count(), { message: path }).toBe(count);
    expect(viewer.faults).toEqual([]);
  }
});
