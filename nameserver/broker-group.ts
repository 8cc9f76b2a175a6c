/** Where the other site serves a group. */
export interface Primary {
  readonly address: string;
  /** Of the broker that has said so. */
  readonly epoch: number;
  /** This site may not know of a new master or a new topic there. */
  readonly isGuessed: boolean;
}

/** All brokers with one name: a master and its slaves. */
export interface BrokerGroup {
  readonly brokerName: string;
  cluster: string;
  readonly addresses: Map<number, string>;
  enableActingMaster: boolean;
  zoneName: string | undefined;
  /** At a standby: routes lead there instead. */
  primary?: Primary | undefined;
  siteName?: string | undefined;
  otherSiteAddr?: string | undefined;
  /** The groups that the other site serves. */
  otherSiteGroups?: readonly string[] | undefined;
}
