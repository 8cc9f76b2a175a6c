/** The steps of a promotion that can be seen from outside, and what may strike the standby after each. */
import type { Broker } from '../../../../broker/mod.ts';
import { Violation } from '../../checks/violation.ts';
import type { TwoSites } from '../two-sites.ts';
import { servers, wait } from './fault.ts';

const STEP_MS = 3000;
/** The first request may use a connection to a machine that has lost power since. */
const ATTEMPTS = 3;

interface Promotion {
  readonly sites: TwoSites;
  /** The elected broker of the standby, and the epoch of its next election. */
  readonly broker: Broker;
  readonly epoch: number;
}

/** In their order. */
const promotionSteps: Readonly<Record<string, (promotion: Promotion) => boolean>> = {
  'the standby asks for an election': ({ broker, epoch }) => (broker.site?.minEpoch ?? 0) >= epoch,
  'its controllers have elected': ({ epoch, sites }) =>
    (sites.standby.state?.masterEpoch ?? 0) >= epoch,
  'it has a master': ({ broker }) => broker.role.isMaster,
  'its first record is confirmed': ({ broker: { replication, role, store } }) =>
    role.isMaster && store.confirmOffset > replication.inheritedEnd,
};

/** Begins a promotion. Servers of the standby fail in the instant after a step, and then start again. */
export async function strikePromotion(sites: TwoSites, generation: number): Promise<void> {
  const { simulation, standby } = sites;
  const { history, prng } = simulation;
  const [step, isReached] = prng.pick(Object.entries(promotionSteps));
  const broker = sites.brokerOn(standby.master) as Broker;
  const promotion = { sites, broker, epoch: broker.replication.core.epoch + 1 };
  const all = servers(standby);
  const victim = prng.pick([
    standby.master,
    standby.master,
    standby.leader ?? standby.master,
    ...all,
  ]);
  for (let attempts = 0; !isReached(promotion); attempts++) {
    if (attempts === ATTEMPTS) throw new Violation(`not after ${ATTEMPTS} attempts: ${step}`);
    void sites.change('PROMOTE_SITE', standby.brokers, generation);
    await simulation.run(STEP_MS, () => isReached(promotion));
  }
  history.add(`${simulation.nowMs / 1000} ${step}`);
  prng.pick([
    () => victim.crash(),
    () => victim.kill(),
    () => victim.pause(prng.between(100, 3000)),
    () => all.map((host) => host.kill()),
  ])();
  await wait(sites, 1, prng.pick([300, 4000]));
  await sites.thaw();
  standby.startServers();
}
