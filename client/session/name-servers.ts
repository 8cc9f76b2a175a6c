/** The name servers of a cluster, with routes in the form that this library uses. */
import { NameServerClient } from '../../network/remoting/mod.ts';
import { routeOf, type TopicRoute } from './route.ts';

export class NameServers extends NameServerClient {
  /** Undefined if no broker has the topic. */
  async findRoute(topic: string, signal?: AbortSignal): Promise<TopicRoute | undefined> {
    const data = await this.findRouteData(topic, signal);
    return data && routeOf(topic, data);
  }
}
