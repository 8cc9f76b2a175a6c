/** Options that say how brokers find their name servers. A container passes them to its brokers. */
import { addresses, type ConfigOf, flag, integer, text } from './options.ts';

const period = { java: 'long', min: 100, max: 86_400_000 } as const;

/** The parts of an address server's URL. A proxy has other names for these options. */
export const addressServer = {
  domain: text({
    fallback: '',
    pattern: /^(?:[\w.-]+(?::\d{1,5})?)?$/,
    expected: 'host or host:port',
    doc: 'The address server, which lists the name servers at `http://<domain>/rocketmq/<subgroup>`. Its port is 8080 if none is given. Unlike in RocketMQ, there is no default host.',
  }),
  subgroup: text({
    fallback: '',
    pattern: /^[!-~]*$/,
    expected: 'a part of a URL, without blanks',
    doc: 'The subgroup in the URL of the address server; `nsaddr` if it is empty.',
  }),
};

export const nameServerOptions = {
  namesrvAddr: addresses({
    fallback: { says: 'the environment variable NAMESRV_ADDR', of: () => [] },
    live: true,
    doc: 'The name servers to register with. A broker registers with each of them.',
  }),
  fetchNameSrvAddrByDnsLookup: flag({
    fallback: false,
    doc: 'Whether every address of a host name in `namesrvAddr` is a name server of its own, as with a headless Service.',
  }),
  updateNameServerAddrPeriod: integer({
    ...period,
    fallback: 120_000,
    doc: 'Milliseconds between two lookups of `fetchNameSrvAddrByDnsLookup`.',
  }),
  fetchNamesrvAddrByAddressServer: flag({
    fallback: false,
    doc: 'Whether `rmqAddressServerDomain` is asked for the name servers if `namesrvAddr` is empty.',
  }),
  rmqAddressServerDomain: addressServer.domain,
  rmqAddressServerSubGroup: addressServer.subgroup,
  fetchNamesrvAddrInterval: integer({
    ...period,
    fallback: 10_000,
    doc: 'Milliseconds between two questions to the address server.',
  }),
} as const;

type NameServerSettings = ConfigOf<typeof nameServerOptions>;

export function usesAddressServer(config: NameServerSettings): boolean {
  const { fetchNamesrvAddrByAddressServer: isWanted, namesrvAddr, rmqAddressServerDomain } = config;
  return isWanted && rmqAddressServerDomain !== '' && namesrvAddr.length === 0;
}
