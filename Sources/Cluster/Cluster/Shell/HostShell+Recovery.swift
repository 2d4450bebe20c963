import Base
import ClusterCore
import CommandKit
import JSON
import Linux
import NodeAgent
import NodeAgentCore

/// The archives and the processes that the `RecoveryEffect`s of one command use.
struct RecoveryResources {
  var archive: BackupArchive?
  var writer: BackupWriter?
  fileprivate var request: AgentVolumeClient.Request?
  fileprivate var processes: [Process] = []

  /// If a kill fails, the process is still terminated when this process exits.
  func killProcesses() {
    for process in processes where (try? process.signal(.kill)) != nil { _ = try? process.wait() }
  }
}

extension HostShell {
  func perform(_ effect: RecoveryEffect, _ state: inout HostState) async throws {
    let (nodes, files) = (state.recovery.nodes, state.files)
    func agent(_ node: String) throws -> AgentVolumeClient {
      try AgentVolumeClient(nodes[node], plan: files.requirePlan(), directory: directory)
    }
    func takeRequest() -> AgentVolumeClient.Request {
      guard let request = recovery.request.take() else { preconditionFailure("no request is open") }
      return request
    }
    switch effect {
    case .checkAgent(let node):
      // A failure ends the open request.
      let request = recovery.request.take()
      try agent(node).checkHealth()
      recovery.request = request
    case .request(let action, let volume, let parameters, let node):
      recovery.request = try agent(node).start(action, volume: volume, parameters)
    case .requestCopy(let volume, let node):
      recovery.request = try agent(node).startCopy(of: volume)
    case .awaitResponse:
      state.recovery.isAwaitingAgent = recovery.request?.hasResponse(within: .seconds(2)) == false
    case .readResponse: state.response = try takeRequest().readJSON()
    case .upload(let upload):
      let stream = UploadStream(upload, to: try agent(upload.node), steps: steps)
      _ = try takeRequest().readArchive(write: stream.write)
      state.recovery.uploadedBytes[upload.volume] = try stream.flush()
    case .uploadEntries(let uploads):
      var streams: [UploadStream] = []
      try recovery.archive?.readEntries(prefix: BackupFormat.volumesPrefix) { event in
        switch event {
        case .begin(let path):
          streams = try uploads[path, default: []].map {
            UploadStream($0, to: try agent($0.node), steps: steps)
          }
        case .contents(let bytes): for stream in streams { try stream.write(bytes) }
        case .end:
          for stream in streams { state.recovery.uploadedBytes[stream.volume] = try stream.flush() }
        }
      }
    case .backUp(let volume, let entry, let isNodeStopped):
      let node = NodeDirectory(directory.nodePath(volume.node))
      state.recovery.copiedVolumes = try backUp(volume.name, as: entry) { write in
        try isNodeStopped
          ? node.archiveVolume(volume.name, write: write) : takeRequest().readArchive(write: write)
      }
    case .startProcess(let arguments, let path):
      let log = try Files.open(path, [.write, .create])
      var program = ProcessSpecification(arguments[0], Array(arguments.dropFirst()))
      (program.descriptors, program.deathSignal) = ([nil, log.rawValue, log.rawValue], .kill)
      recovery.processes.append(try Process.spawn(program))
      try log.close()
    case .checkProcess:
      guard let exit = try recovery.processes.last?.reapIfExited() else { return }
      recovery.processes.removeLast()
      throw TemporaryProcessExit(code: exit.shellCode)
    }
  }

  /// Copies a volume into a new archive entry, and returns the names of all volumes in that entry.
  private func backUp(
    _ volume: String, as entry: String,
    from download: ((Bytes) throws -> Void) throws -> [String]
  ) throws -> [String] {
    var pendingEntry: String? = entry
    do {
      let names = try download { bytes in
        try BackupWriter.Failure.wrappingErrors {
          if let entry = pendingEntry.take() { try recovery.writer?.beginEntry(entry) }
          try recovery.writer?.write(bytes)
        }
      }
      if names.contains(volume), pendingEntry == nil { return names }
      throw CommandError("the node did not send the volume")
    } catch let failure as HostOperationError {
      throw CommandError(failure.message)
    }
  }
}

/// Sends the archive of a `VolumeUpload` in the largest parts that a node's agent accepts.
private final class UploadStream {
  let volume: String
  private let id: String
  private let agent: AgentVolumeClient
  private var pending = ByteBuffer()
  private var sentBytes = 0
  private var progress: BackupProgress

  init(_ upload: VolumeUpload, to agent: AgentVolumeClient, steps: StepPrinter) {
    (volume, id, self.agent) = (upload.volume, upload.id, agent)
    progress = BackupProgress("sending", steps: steps)
  }

  func write(_ bytes: Bytes) throws {
    if pending.count + bytes.count > NodeDirectory.uploadPartBytesMax { _ = try flush() }
    pending.write(bytes)
  }

  /// Returns the size of everything that has been sent.
  func flush() throws -> Int {
    let part = pending.take()
    try agent.upload(part, of: volume, ["id": id, "offset": "\(sentBytes)"])
    progress.addProcessedBytes(part.count)
    sentBytes += part.count
    return sentBytes
  }
}
