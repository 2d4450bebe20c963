public import DockerCore
import JSON
import KubeClient
import KubeClientCore

extension SwarmSession {
  /// Changes a node's availability and labels. It does not wait for a drained node's tasks to exit.
  public func update(
    _ node: SwarmNode, to availability: SwarmNode.Availability?, adding: [String],
    removing: [String]
  ) async throws {
    try await client.perform(node.updateWrite(to: availability, adding: adding, removing: removing))
    if availability == .drain {
      try await delete(tasks(of: services()).filter { $0.node == node.name }.map(\.objectReference))
    }
    try await repairRoutingMesh(in: fetchState())
  }

  public func remove(_ node: SwarmNode, isForced: Bool) async throws {
    guard isForced || !node.isReady else { throw SwarmError.nodeIsUp(node.name) }
    try await delete([node.objectReference])
    if node.isReady {
      warn(
        "warning: node \(node.name) will register again because its node agent is running; "
          + "to remove it permanently, run `keelson reset` on its host")
    }
    try await repairRoutingMesh(in: fetchState())
  }

  func repairRoutingMesh(in state: SwarmState) async throws {
    for write in RoutingMesh(state).repairWrites { try await client.perform(write) }
  }
}
