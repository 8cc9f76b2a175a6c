/** All brokers with one name: a master and its slaves. */
export interface BrokerGroup {
  readonly brokerName: string;
  cluster: string;
  readonly addresses: Map<number, string>;
  enableActingMaster: boolean;
  zoneName: string | undefined;
  /** At a standby: routes lead there instead. `epoch` is of the broker that has said so. */
  primary?: { readonly address: string; readonly epoch: number } | undefined;
  siteName?: string | undefined;
  otherSiteAddr?: string | undefined;
  /** The groups that the other site serves. */
  otherSiteGroups?: readonly string[] | undefined;
}
