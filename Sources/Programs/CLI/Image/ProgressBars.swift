import Base
import ClusterCore
import CommandKit
import ImageStore
import ImageStoreCore
import Linux

/// Draws a progress bar for each layer in progress and one for the entire image, if standard error
/// is a terminal.
struct ProgressBars: Sendable {
  private let drawn = Guarded((lineCount: 0, next: Machine.now()))
  private let isShown = StandardStream.error.isTerminal

  private static let interval = Duration.milliseconds(100)
  private static let barColumns = 24

  func show(_ layers: [LayerProgress]) {
    guard isShown else { return }
    drawn.withLock { drawn in
      guard Machine.now() >= drawn.next || layers.allSatisfy(\.isUnpacked) else { return }
      // Truncate lines, because a wrapped line would break the count of lines to erase.
      let columns = StandardStream.error.terminalColumns ?? 80
      let lines = Self.progressLines(layers).map { $0.prefix(columns - 1) }
      let erasure = String(repeating: "\u{1B}[A", count: drawn.lineCount) + "\u{1B}[J"
      printError(erasure + lines.joined(separator: "\n"))
      drawn = (lines.count, Machine.now() + Self.interval)
    }
  }

  private static func progressLines(_ layers: [LayerProgress]) -> [String] {
    let active = layers.filter { $0.receivedBytes > 0 && !$0.isUnpacked }.map { layer in
      let suffix = layer.receivedBytes == layer.blob.sizeBytes ? ", unpacking" : ""
      return "\(layer.blob.digest.short) \(formatBar(PullProgress([layer])))\(suffix)"
    }
    let count = "\(layers.count(where: \.isUnpacked))/\(layers.count) layers"
    return active + ["total        \(formatBar(PullProgress(layers))), \(count)"]
  }

  private static func formatBar(_ progress: PullProgress) -> String {
    let (received, total) = (UInt64(progress.receivedBytes), UInt64(progress.totalBytes))
    let filled = Int(received) * barColumns / Int(max(total, 1))
    let cells = (0..<barColumns).map { $0 < filled ? "=" : " " }.joined()
    return "[\(cells)] \(formatMebibytes(received)) of \(formatMebibytes(total))"
  }
}
