/** Objects in S3-compatible storage, reached through the `Runtime`. */
export {
  type Bucket,
  BucketError,
  type HiddenObject,
  type ListedObject,
  type Versions,
} from './bucket.ts';
export { type BucketSettings, openBucket } from './opening.ts';
