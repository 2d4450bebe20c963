import Base
import ClusterCore
import CommandKit
import Cryptography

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
    let transfer = ClaimTransfer(isConfirmed: values.boolean("yes"))
    try await directory.run(transfer.move(claims, to: node), loop: loop)
    return 0
  }
}

extension ClaimTransfer {
  init(isConfirmed: Bool) {
    self.init(id: Hex.encode(SecureRandom.bytes(8)), isConfirmed: isConfirmed)
  }
}
