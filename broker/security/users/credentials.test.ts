import { expect, test } from 'vitest';
import type { Random } from '../../../runtime/mod.ts';
import { changedCredentials } from './credentials.ts';

const USER = { password: 'p', userType: 'Normal', userStatus: 'enable', policies: [] };
const change = (certificateSubject: string | undefined, before?: string) =>
  changedCredentials({ ...USER, certificateSubject: before }, { certificateSubject }, {} as Random)
    .certificateSubject;

test.each([
  'CN=shop',
  'CN=a b,O=Acme\\, Inc.',
  'CN=\\ a\\ ',
  'CN=a+OU=b,emailAddress=a@b,1.2.3=店',
  'DNS:shop.example',
  'URI:spiffe://acme/a,b=c',
])('the subject %s is taken, but not with what tools print around it', (subject) => {
  expect(change(subject)).toBe(subject);
  const wrong = [
    ...['subject=', 'subject= ', 'Subject: ', 'issuer=', '/', ' '].map((start) => start + subject),
    ...[' ', '\n', ', O=b', ',O = b', ',O= b'].map((end) => subject + end),
    subject.toLowerCase(),
  ];
  for (const text of wrong) expect(() => change(text), text).toThrow('without "subject="');
});

test('a stored subject blocks no other change', () => {
  expect(change(undefined, 'subject=CN=a')).toBe('subject=CN=a');
});
