/// A reason why a pod cannot run on any node.
struct PlacementObstacle: Error {
  let message: String
}
