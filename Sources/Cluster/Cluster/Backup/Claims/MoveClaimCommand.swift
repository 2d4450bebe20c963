import Base
import ClusterCore
import CommandKit
import NodeAgent

extension Command {
  static let hostsMoveClaim = Command(
    "move-claim", summary: "Move the data of PVCs to another node, and restart their pods."
  ) {
    var flags = FlagSet.forClusterCommand("keelson hosts move-claim", operands: "NAMESPACE/NAME...")
    flags.declare("node", .text, help: "node that gets the data")
    flags.declare(
      "yes", letter: "y", .boolean, help: "stop the pods without asking for confirmation")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    let claims = try ClaimName.parse(values.operands)
    guard !claims.isEmpty else { throw InvalidFlagError("expected a PVC, as NAMESPACE/NAME") }
    guard let node = values.nonEmptyText("node") else {
      throw InvalidFlagError("--node is required")
    }
    try plan.requireControlPlane()
    try SelectedCluster(values).requireWritable()
    let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    try await ClaimTransfer.move(
      claims, to: node, access: access, steps: StepPrinter(), isConfirmed: values.boolean("yes"))
    return 0
  }
}

extension ClaimTransfer {
  /// Moves the claims that are not on the node yet, and completes an interrupted move of the
  /// others.
  static func move(
    _ claims: [ClaimName], to node: String, access: StoreClientFactory, steps: StepPrinter,
    isConfirmed: Bool
  ) async throws {
    try await access.withStore { store in
      func makeTransfer(of claims: [ClaimName]) async throws -> ClaimTransfer {
        try await ClaimTransfer(claims, to: node, access: access, store: store, steps: steps)
      }
      let items = try await makeTransfer(of: claims).items
      let moving = items.filter { $0.source != node }
      let staying = items.filter { $0.source == node }
      if !moving.isEmpty {
        try await makeTransfer(of: moving.map(\.claim)).moveClaims(
          isConfirmed: isConfirmed)
      }
      try await makeTransfer(of: staying.map(\.claim)).unblockVolumeScheduling(onlyOwn: false)
      for item in staying {
        steps.printStep("volume", "\(item.claim) is on \(node), and pods can use it")
      }
    }
  }

  private func moveClaims(isConfirmed: Bool) async throws {
    var existing: [ClaimName: NodeDirectory.RestoredVolume] = [:]
    for item in items {
      existing[item.claim] = try await findDataOnlyOnTargetNode(of: item)
      if existing[item.claim] == nil {
        _ = try await agentClient(of: item.source)
      } else {
        printError(
          "Warning: the data of \(item.claim) is not on \(item.source), so the PVC gets the data "
            + "that \(item.target) already has")
      }
    }
    let (uploads, pods) = (try await startUploads(), try await requireRestartablePods())
    if !isConfirmed, !pods.isEmpty {
      try requireConfirmation(
        "the move", which: "stops the pods \(pods.joined(separator: ", ")) until the data is copied"
      )
    }
    try await switchClaimsToTargetNode(uploads, existing: existing) { item in
      _ = try await agentClient(of: item.source).download(item.volume.name) {
        try uploads[item.claim]?.write($0)
      }
      return item.volume.name
    }
  }
}
