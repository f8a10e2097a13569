/** Reads the autoscaler's recommendations for the requests of containers. */
export {
  type ContainerRecommendation,
  listRecommendations,
  type Recommendation,
  type ResourceList,
} from './src/recommendations';
