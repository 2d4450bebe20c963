import Base
import CommandKit
import NodeAgent

extension Command {
  static let hostsMoveClaim = Command(
    "move-claim", summary: "Move the data of PVCs to another node, and restart their pods."
  ) {
    var flags = FlagSet.ofCluster("keelson hosts move-claim", operands: "NAMESPACE/NAME...")
    flags.declare("node", .text, help: "node that gets the data")
    flags.declare(
      "yes", letter: "y", .boolean, help: "stop the pods without asking for confirmation")
    return flags
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { values, plan, directory, loop in
      let claims = try ClaimName.parse(values.operands)
      guard !claims.isEmpty else { throw BadFlag("expected a PVC, as NAMESPACE/NAME") }
      guard let node = values.givenText("node") else { throw BadFlag("--node is required") }
      try plan.requireControlPlane()
      let (access, steps) = (
        StoreAccess(plan: plan, directory: directory, loop: loop), StepPrinter()
      )
      let store = HostStore(try access.client())
      func transfer(of claims: [ClaimName]) async throws -> ClaimTransfer {
        try await ClaimTransfer(claims, to: node, access: access, store: store, steps: steps)
      }
      try await store.closing {
        let items = try await transfer(of: claims).items
        let (moving, staying) = (
          items.filter { $0.source != node }, items.filter { $0.source == node }
        )
        if !moving.isEmpty {
          try await transfer(of: moving.map(\.claim)).move(isConfirmed: values.boolean("yes"))
        }
        try await transfer(of: staying.map(\.claim)).unblock(onlyOwn: false)
        for item in staying {
          steps.done("volume", "\(item.claim) is on \(node), and pods can use it")
        }
      }
      return 0
    }
  }
}

extension ClaimTransfer {
  fileprivate func move(isConfirmed: Bool) async throws {
    var existing: [ClaimName: NodeDirectory.RestoredVolume] = [:]
    for item in items {
      existing[item.claim] = try await dataOnlyOnTarget(of: item)
      if existing[item.claim] == nil {
        _ = try await agent(of: item.source)
      } else {
        printError(
          "Warning: the data of \(item.claim) is not on \(item.source), so the PVC gets the data "
            + "that \(item.target) already has")
      }
    }
    let (uploads, pods) = (try await startUploads(), try await checkPods())
    if !isConfirmed, !pods.isEmpty {
      try confirm(
        "the move", which: "stops the pods \(pods.joined(separator: ", ")) until the data is copied"
      )
    }
    try await run(uploads, existing: existing) { item in
      _ = try await agent(of: item.source).download(item.volume.name) {
        try uploads[item.claim]?.write($0)
      }
      return item.volume.name
    }
  }
}
