import Base
import ClusterCore
import CommandKit
import Cryptography
import JSON
import NodeAgent

/// A tar archive that is being sent to a node agent, to replace the data of one volume.
final class VolumeUpload {
  private let volume: ProvisionedVolume
  private let agent: AgentVolumeClient
  private let id = Hex.encode(SecureRandom.bytes(8))
  private var pending: [Bytes] = []
  private var pendingBytes = 0
  private var sentBytes = 0
  private var progress: BackupProgress

  init(of volume: ProvisionedVolume, to agent: AgentVolumeClient, steps: StepPrinter) throws {
    (self.volume, self.agent) = (volume, agent)
    progress = BackupProgress("sending", steps: steps)
    // Send an empty part to check that the node accepts volumes, before any pod is stopped.
    try flush()
  }

  func write(_ bytes: Bytes) throws {
    if pendingBytes + bytes.count > NodeDirectory.uploadPartBytesMax { try flush() }
    pending.append(bytes)
    pendingBytes += bytes.count
  }

  /// Creates the volume from the directory `source` of the archive, and sets older data aside.
  func installVolume(from source: String) throws -> NodeDirectory.RestoredVolume {
    try flush()
    var parameters = [
      "id": id, "source": source, "size": "\(sentBytes)", "capacity": "\(volume.capacityBytes)",
    ]
    parameters["unlimitedReason"] = volume.unlimitedReason
    let response = try agent.send("install", volume: volume.name, parameters)
    guard let data = NodeDirectory.RestoredVolume(response) else {
      throw CommandError("the node agent sent an invalid response")
    }
    return data
  }

  private func flush() throws {
    try agent.send(
      "upload", volume: volume.name, ["id": id, "offset": "\(sentBytes)"],
      body: Bytes(joining: pending))
    progress.addProcessedBytes(pendingBytes)
    (sentBytes, pending, pendingBytes) = (sentBytes + pendingBytes, [], 0)
  }
}
