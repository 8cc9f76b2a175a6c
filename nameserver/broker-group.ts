/** Where the other site serves a group. */
export interface Primary {
  readonly address: string;
  /** The epoch of the broker that has reported this address. */
  readonly epoch: number;
  /** This site may not know of a new master or a new topic at the other site. */
  readonly isGuessed: boolean;
}

/** All brokers with one name: a master and its slaves. */
export interface BrokerGroup {
  readonly brokerName: string;
  cluster: string;
  readonly addresses: Map<number, string>;
  enableActingMaster: boolean;
  zoneName: string | undefined;
  /** Set at a standby site, whose routes then lead to this primary. */
  primary?: Primary | undefined;
  siteName?: string | undefined;
  otherSiteAddr?: string | undefined;
  /** The groups that the other site serves. */
  otherSiteGroups?: readonly string[] | undefined;
}
