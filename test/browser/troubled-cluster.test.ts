/** What a person can find out and do in the page, on a real cluster. The tests run in order. */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Producer } from '../../client/mod.ts';
import { ownVersion } from '../../runtime/command/mod.ts';
import { byLevel } from '../levels/level.ts';
import { startTroubledCluster, type TroubledCluster } from './troubled-cluster.ts';
import { launchChromium, Viewer } from './viewer.ts';

const RIPE = { timeout: 100_000, interval: 1000 };
const HOSTILE = '<img/src=x/onerror=alert(1)></td>&amp;\x1b[2J=1+1';

let cluster: TroubledCluster;
let browser: Browser;

beforeAll(async () => {
  cluster = await startTroubledCluster();
  browser = await launchChromium();
});

afterAll(async () => {
  await browser.close();
  await cluster[Symbol.asyncDispose]();
});

async function viewing(view: string, body: (viewer: Viewer) => Promise<void>): Promise<void> {
  await using viewer = await Viewer.at(browser, cluster.url);
  await viewer.open(view);
  await body(viewer);
  expect(viewer.faults).toEqual([]);
}

test('each planted fault is named in the page, and by the command line in the same way', () =>
  viewing('/', async (viewer) => {
    const kinds = async () => {
      const notices = await viewer.page.locator('main [data-kind]').all();
      return Promise.all(notices.map((notice) => notice.getAttribute('data-kind')));
    };
    for (const [group, expected] of cluster.expected) {
      await viewer.open(`/groups/${group}`);
      await expect
        .poll(kinds, { ...RIPE, message: group })
        .toEqual(expected.length > 0 ? expected : ['well']);
      const buttons = await viewer.page
        .locator('main [data-kind]')
        .first()
        .locator('a')
        .allInnerTexts();
      expect(buttons).toEqual([...new Set(buttons)]);
    }
    await viewer.open('/groups/audit');
    expect(await cluster.run('admin', 'group', 'describe', 'audit')).toContain(
      await viewer.text('[data-kind] strong'),
    );
  }));

/** Each question with the clicks that it needs from the first page. Typing into the search box is none. */
const QUESTIONS: readonly (readonly [string, number, (viewer: Viewer) => Promise<void>])[] = [
  [
    'Is all well?',
    0,
    async (viewer) => {
      await expect.poll(() => viewer.text('.findings')).toContain('is disabled');
      expect(await viewer.notice('well').count()).toBe(0);
    },
  ],
  [
    'Which groups are behind, and is it getting worse?',
    0,
    async (viewer) => {
      await expect
        .poll(() => viewer.text('[aria-label="Groups that are behind"]'))
        .toMatch(/\d+ (?:s|min)\s+(?:Unchanged|Grows|Catches)/);
    },
  ],
  [
    'Why is this group behind?',
    1,
    async (viewer) => {
      await viewer.click(viewer.link('Why?'));
      await expect.poll(() => viewer.text('[data-kind]')).toContain('consuming is switched off');
    },
  ],
  [
    'Where is my message?',
    0,
    async (viewer) => {
      await viewer.search('traced');
      await expect.poll(() => viewer.text()).toMatch(/accounts-events.*traced/s);
    },
  ],
  [
    'Who consumed it, and what happened?',
    1,
    async (viewer) => {
      await viewer.search('traced');
      await viewer.click(viewer.page.locator('[aria-label="Messages"] tbody a'));
      await expect
        .poll(() => viewer.text())
        .toMatch(/Sent by the producer.*Stored.*accounts.*Received.*Consumed successfully/s);
    },
  ],
  [
    'What failed, and can I send it again?',
    5,
    async (viewer) => {
      await viewer.click(viewer.link('Dead letters'));
      await viewer.click(viewer.page.locator('a[href*="printers?tab"]'));
      await viewer.click(viewer.page.locator('tbody input:enabled'));
      await viewer.click(viewer.button('Resend 1 selected'));
      await expect
        .poll(() => viewer.text('dialog'))
        .toMatch(/All groups of the topic get them.*gantry admin dead-letter send printers/s);
      await viewer.click(viewer.button('Resend dead letters'));
      await expect.poll(() => viewer.text('dialog')).toContain('Resent: 1.');
    },
  ],
  [
    'What flows through this topic?',
    1,
    async (viewer) => {
      await viewer.search('returns-events');
      await viewer.click(viewer.button('Live tail'));
      const newest = await viewer.text('[aria-label="Messages"] tbody tr');
      expect(newest).toContain('{"order":');
      await expect.poll(() => viewer.text('[aria-label="Messages"] tbody tr')).not.toBe(newest);
    },
  ],
  [
    'How do I replay or skip?',
    3,
    async (viewer) => {
      await viewer.search('archive');
      await viewer.click(viewer.button('Replay or skip'));
      await viewer.page.getByLabel('Move the group to').selectOption('last');
      await viewer.click(viewer.button('Preview'));
      await expect
        .poll(() => viewer.text('dialog'))
        .toMatch(/will skip: 40.*10 skipped.*gantry admin group reset archive/s);
      await viewer.click(viewer.page.locator('dialog [type=submit]'));
      await viewer.button('Undo').click();
      await viewer.button('Restore offsets').click();
      await viewer.notice('done').waitFor();
      expect((await cluster.api.call('/groups/archive')).lag).toBe(40);
    },
  ],
  [
    'Did a master change, and are the copies safe?',
    1,
    async (viewer) => {
      await viewer.click(viewer.link('shop-main-0'));
      await expect
        .poll(() => viewer.text())
        .toMatch(/can lose 1 of its brokers.*was elected master/s);
    },
  ],
  [
    'Why has it not arrived yet?',
    1,
    async (viewer) => {
      await viewer.click(viewer.link('Not delivered yet'));
      await expect.poll(() => viewer.text()).toMatch(/reminder-1.*\d+ min.*transfer-1/s);
    },
  ],
];

describe.each(['mouse', 'keyboard'])('by %s', (device) => {
  test.each(QUESTIONS)('%s takes %d clicks', (_question, clicks, answer) =>
    viewing('/', async (viewer) => {
      viewer.isByKeyboard = device === 'keyboard';
      await answer(viewer);
      expect(viewer.clicks).toBe(clicks);
    }),
  );
});

test('a gRPC member is found by its client id, and a Java member shows what it waits for', () =>
  viewing('/', async (viewer) => {
    const [{ clientId }] = (await cluster.api.call('/groups/taxes')).members;
    await viewer.search(clientId);
    await expect.poll(() => viewer.text()).toMatch(new RegExp(`taxes.*${clientId}\\s+gRPC`, 's'));
    await viewer.open('/groups/customs');
    await viewer.click(viewer.link('Members and their threads'));
    await expect
      .poll(() => viewer.text('pre > span'))
      .toMatch(/^ConsumeMessageThread_customs_.*waitForDatabase/s);
  }));

test('a message is handed to a Java member again, from the page and by the command that it shows', () =>
  viewing('/messages?text=traced', async (viewer) => {
    await viewer.click(viewer.page.locator('tbody a'));
    await viewer.click(viewer.button('Deliver again'));
    const [, ...command] = (await viewer.text('dialog pre')).split(' ');
    await viewer.click(viewer.page.locator('dialog [type=submit]'));
    await expect.poll(() => viewer.text('dialog')).toContain('answered CR_SUCCESS');
    expect(await cluster.run(...command)).toContain('consumed the message');
  }));

test('the preview of a skip says that a blocked member stays blocked', async () => {
  const skip = { group: 'invoices', topic: 'invoices-events', to: 'last' };
  const kinds = async () => (await cluster.api.call('/actions/reset-offsets', skip)).notes;
  await expect.poll(kinds).toContainEqual(expect.objectContaining({ kind: 'membersHold' }));
});

test('a lite topic and its group are made in forms, and the group shows where it is behind', () =>
  viewing('/topics', async (viewer) => {
    const create = async (button: string, fill: () => Promise<unknown>) => {
      await viewer.click(viewer.button(button));
      await fill();
      await viewer.page.locator('dialog [type=submit]').click();
      await viewer.page.locator('dialog:has(.outcome) [type=submit]:enabled').click();
    };
    const field = (name: string) => viewer.page.locator(`dialog [name=${name}]`);
    await create('Create topic', async () => {
      await field('topic').fill('sessions');
      await field('messageType').selectOption('LITE');
      await field('liteExpirationMinutes').fill('90');
    });
    await expect.poll(() => cluster.api.call('/topics/sessions'), RIPE).toHaveProperty('row.topic');
    await viewer.open('/groups');
    await create('Create group', async () => {
      await field('group').fill('agents');
      await field('liteParent').fill('sessions');
      await field('wildcard').check();
    });
    await expect.poll(() => cluster.api.call('/groups/agents'), RIPE).toHaveProperty('lite');
    await cluster.sendLite('chat-7');
    await viewer.open('/groups/agents');
    await viewer.notice('noMembers').waitFor();
    expect(await viewer.findBarriers()).toEqual([]);
    await viewer.click(viewer.link('chat-7'));
    await expect.poll(() => viewer.text()).toMatch(/topic expiry.*Lite topics: 1.*shop-main-0/s);
    expect(await viewer.findBarriers()).toEqual([]);
    await viewer.open('/messages?by=tag&text=none&topic=sessions');
    expect(await viewer.text()).toContain('No message found');
  }));

test('tags, keys, properties, bodies and addresses with HTML and escapes stay text', () =>
  viewing('/', async (viewer) => {
    await using producer = Producer.start({ nameServers: cluster.nameServer });
    await producer.send({
      topic: 'odd',
      body: HOSTILE,
      tags: HOSTILE,
      keys: HOSTILE,
      properties: { [HOSTILE]: HOSTILE },
    });
    const occurrences = async () =>
      (await viewer.page.locator('main').textContent())?.split(HOSTILE).slice(1).length;
    await viewer.search(HOSTILE);
    await expect.poll(occurrences).toBe(3);
    await viewer.click(viewer.page.locator('tbody a'));
    await expect.poll(occurrences).toBe(7);
    await viewer.open(`/groups/${encodeURIComponent(HOSTILE)}`);
    expect(await viewer.page.locator('h1').textContent()).toBe(HOSTILE);
    expect(await viewer.page.locator('main img').count()).toBe(0);
  }));

test('of a binary body of 4 MiB the page gets only the start, and the download is exact', () =>
  viewing('/', async (viewer) => {
    // The producer compresses it, which makes random bytes a little longer.
    const body = randomBytes(4 * 2 ** 20).fill(0, -65_536 + 4 * 2 ** 20);
    await using producer = Producer.start({ nameServers: cluster.nameServer });
    await producer.send({ topic: 'odd', body });
    await viewer.open('/topics/odd');
    await viewer.click(viewer.page.locator('tbody a'));
    await expect.poll(() => viewer.text()).toMatch(/Body · 4 MiB.*Only the first 64 KiB/s);
    const largest = await viewer.page.evaluate<number>(
      'Math.max(...performance.getEntriesByType("resource").map((one) => one.decodedBodySize))',
    );
    expect(largest).toBeLessThan(400_000);
    const [download] = await Promise.all([
      viewer.page.waitForEvent('download'),
      viewer.link('Download').click(),
    ]);
    expect(readFileSync(await download.path()).equals(body)).toBe(true);
  }));

test('a double click confirms nothing, and a dialog does not follow to another page', () =>
  viewing('/groups', async (viewer) => {
    await viewer.click(viewer.link('archive'));
    await viewer.click(viewer.button('Change'));
    await viewer.page.getByLabel('May consume').uncheck();
    // The second click comes as soon as the preview is there.
    await viewer.page.evaluate(`new Promise((resolve) => {
      const click = () => document.querySelector('dialog [type=submit]').click();
      const look = () => (document.querySelector('.outcome') ? resolve(click()) : requestAnimationFrame(look));
      click();
      look();
    })`);
    await viewer.page.locator('dialog:has(.outcome) [type=submit]:enabled').waitFor();
    expect(await viewer.text('dialog h2')).toBe('Change group archive');
    await viewer.page.goBack();
    await viewer.page.locator('dialog').waitFor({ state: 'detached' });
  }));

/** Each with what to click there, in any language. */
const VIEWS = [
  '/',
  '/brokers',
  '/brokers/shop-main-0',
  '/topics',
  '/topics?search=nothing',
  '/topics/accounts-events',
  ...['queues', 'groups', 'producers', 'settings'].map(
    (tab) => `/topics/accounts-events?tab=${tab}`,
  ),
  '/groups',
  '/groups/delivery',
  '/groups/customs?tab=members&stacks=yes',
  '/groups/printers?tab=dead-letters',
  '/groups/missing',
  '/producers',
  '/messages?text=traced',
  '/messages/loyalty-events/shop-main-0/0/0',
  '/dead-letters',
  '/waiting',
  '/settings',
  '/users',
  '/audit',
  '/topics/odd .page-header>.row>.primary',
  '/topics/odd .page-header>.row>.danger',
];

const LOOKS = [
  ['en', 'light'],
  ['zh-CN', 'dark'],
  ['en', 'dark'],
  ['zh-CN', 'light'],
] as const;

test.each(LOOKS.slice(0, byLevel({ quick: 1, gate: 1, release: 4 })))(
  'no page has a barrier in %s, %s',
  async (locale, colorScheme) => {
    await using viewer = await Viewer.at(browser, cluster.url, { locale, colorScheme });
    const barriers: string[] = [];
    for (const line of VIEWS) {
      const [view, target] = line.split(' ');
      await viewer.open(view);
      if (target !== undefined) await viewer.page.locator(target).click();
      await viewer.settle();
      barriers.push(...(await viewer.findBarriers()).map((barrier) => `${line}: ${barrier}`));
    }
    await viewer.open('/');
    await viewer.page.getByRole('combobox').fill('ma');
    await viewer.page.getByRole('option').nth(1).waitFor();
    expect([...barriers, ...(await viewer.findBarriers()), ...viewer.faults]).toEqual([]);
    expect(await viewer.page.locator('html').getAttribute('lang')).toBe(locale);
  },
);

test('the first page has the verdict on a group that is behind, and brokers have their own version', () =>
  viewing('/', async (viewer) => {
    await viewer.click(viewer.button(/^Show all/));
    const finding = viewer.notice('groupBehind').first();
    await finding.locator('[data-verdict]').waitFor({ timeout: RIPE.timeout });
    expect(await finding.innerText()).not.toContain('If all queues are behind');
    await viewer.open('/brokers/shop-main-0');
    await expect.poll(() => viewer.text()).toContain(ownVersion());
  }));

test('a silent broker gives partial pages that name it', () =>
  viewing('/topics', async (viewer) => {
    const pid = (await cluster.pods()).find(({ name }) => name === 'shop-short-0-0')?.pid as number;
    process.kill(pid, 'SIGSTOP');
    try {
      for (const view of ['/topics', '/groups', '/groups/customs', '/topics/accounts-events']) {
        await viewer.open(view);
        await expect.poll(() => viewer.text('[data-kind="partial"]')).toContain('shop-short-0');
        await expect.poll(() => viewer.text('tbody')).toMatch(/accounts|customs|order|mail/);
      }
      await viewer.open('/');
      await expect.poll(() => viewer.text('.findings')).toContain('shop-short-0');
    } finally {
      process.kill(pid, 'SIGCONT');
    }
  }));

test('a hand-over and a killed master appear without a reload', () =>
  viewing('/brokers/shop-main-0', async (viewer) => {
    const master = 'tbody tr:has(.badge:text-is("Master")) a';
    await viewer.click(viewer.button('Hand over'));
    await viewer.click(viewer.button('Preview'));
    await expect
      .poll(() => viewer.text('dialog'))
      .toContain('gantry admin broker hand-over --broker shop-main-0');
    await viewer.click(viewer.page.locator('dialog [type=submit]'));
    await viewer.click(viewer.button('Close'));
    await expect.poll(() => viewer.text()).toMatch(/can lose 1 of.*took over from broker/s);
    const address = await viewer.text(master);
    process.kill(
      (await cluster.pods()).find((pod) => pod.address === address)?.pid as number,
      'SIGKILL',
    );
    await expect.poll(() => viewer.text(master)).not.toBe(address);
    await expect.poll(() => viewer.text()).toMatch(/was elected master.*took over from broker/s);
  }));
