/** The commands for a cluster with two sites. They act on the site of the given name servers. */
import { type CommandTable, command, flag } from '../command-table.ts';
import { discardLost, listLostMessages, resendLost, showLost } from './lost.ts';
import { drill, promote, showSite, switchOver } from './sites.ts';

export const siteCommands: CommandTable = {
  status: command({
    doc: 'show the role of this site in each group, and how current the standby is',
    isWatched: true,
    run: showSite,
  }),
  drill: command({
    doc: 'check that the standby could take over now; changes nothing',
    run: drill,
  }),
  switchover: command({
    doc: 'make this site the primary and the other one the standby, without losing a message',
    run: switchOver,
  }),
  promote: command({
    doc: 'make this site the primary after the other one is lost; shows first what would be lost',
    asks: true,
    run: (it, _, consent) => promote(it, consent),
  }),
  lost: command({
    doc: 'show what this site has kept because the other one lacked it when it was promoted',
    options: { messages: flag('--messages', 'list each message') },
    run: (it, { messages }) => (messages ? listLostMessages(it) : showLost(it)),
  }),
  resend: command({
    doc: 'send the lost messages of this site to the primary, each once: after an interruption the same command goes on',
    asks: true,
    run: (it, _, consent) => resendLost(it, consent),
  }),
  discard: command({
    doc: 'remove the lost messages of this site without sending them',
    asks: true,
    run: (it, _, consent) => discardLost(it, consent),
  }),
};
