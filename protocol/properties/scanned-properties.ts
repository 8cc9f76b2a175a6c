/** The message properties that the store needs. A missing property has an empty span. */
export class ScannedProperties {
  tagsStart = 0;
  tagsEnd = 0;
  keysStart = 0;
  keysEnd = 0;
  uniqueKeyStart = 0;
  uniqueKeyEnd = 0;
  traceStart = 0;
  traceEnd = 0;
  /** 0 if the message has no delay level. */
  delayLevel = 0;
  waits = true;
  /** Whether the sender asks to store the message only once, even if it is sent several times. */
  isIdempotent = false;
  /** Whether the message has a sharding key: messages with the same key are consumed in order. */
  isSharded = false;
  namesLightQueues = false;
  isReserved = false;

  protected reset(): void {
    this.tagsStart = this.tagsEnd = 0;
    this.keysStart = this.keysEnd = 0;
    this.uniqueKeyStart = this.uniqueKeyEnd = 0;
    this.traceStart = this.traceEnd = 0;
    this.delayLevel = 0;
    this.waits = true;
    this.isIdempotent = false;
    this.isSharded = false;
    this.namesLightQueues = false;
    this.isReserved = false;
  }

  /** Copies `facts` and adds `by` to all positions. */
  take(facts: ScannedProperties, by: number): void {
    this.tagsStart = facts.tagsStart + by;
    this.tagsEnd = facts.tagsEnd + by;
    this.keysStart = facts.keysStart + by;
    this.keysEnd = facts.keysEnd + by;
    this.uniqueKeyStart = facts.uniqueKeyStart + by;
    this.uniqueKeyEnd = facts.uniqueKeyEnd + by;
    this.traceStart = facts.traceStart + by;
    this.traceEnd = facts.traceEnd + by;
    this.delayLevel = facts.delayLevel;
    this.waits = facts.waits;
    this.isIdempotent = facts.isIdempotent;
    this.isSharded = facts.isSharded;
    this.namesLightQueues = facts.namesLightQueues;
    this.isReserved = facts.isReserved;
  }
}
