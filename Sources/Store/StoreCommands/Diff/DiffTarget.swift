import Base
import EtcdAPI
import KeelsonReconcilerCore

/// The keys that `store diff` compares.
///
/// Keys that are compared with each other form a group: all keys of a node, or the two keys that
/// have the same suffix after their prefixes.
enum DiffTarget: Hashable, Sendable {
  case allNodes
  case node(Bytes)
  /// `reconciler` is set if `keelson reconcile` maps the first prefix to the second.
  case prefixes(desired: Bytes, actual: Bytes, reconciler: ReconcilerPrefixes? = nil)

  private static let nodesPrefix: Bytes = "/nodes/"
  private static let slash = UInt8(ascii: "/")

  init(operands: [Bytes]) throws(CommandFailure) {
    let usage = "Specify no argument (all nodes), a node name, or a desired and an actual prefix."
    switch operands.count {
    case 0: self = .allNodes
    case 1:
      guard !operands[0].isEmpty, !operands[0].array.contains(Self.slash) else {
        throw CommandFailure(.badArguments, "diff command needs a node name", hint: usage)
      }
      self = .node(operands[0])
    case 2:
      guard operands[0] != operands[1] else {
        throw CommandFailure(.badArguments, "diff command needs two different prefixes")
      }
      self = .prefixes(desired: operands[0], actual: operands[1])
    default:
      throw CommandFailure(.badArguments, "diff command takes at most 2 arguments", hint: usage)
    }
  }

  /// The prefixes to read and watch. They do not overlap.
  var prefixes: [Bytes] {
    switch self {
    case .allNodes: [Self.nodesPrefix]
    case .node(let name): [Bytes(joining: [Self.nodesPrefix, name, "/"])]
    case .prefixes(let desired, let actual, let reconciler):
      if let reconciler {
        [desired, actual, reconciler.markers]
      } else if actual.hasPrefix(desired) {
        [desired]
      } else if desired.hasPrefix(actual) {
        [actual]
      } else {
        [desired, actual]
      }
    }
  }

  /// Whether the reconciler is in batch mode, where all input keys map to one output key.
  var isBatch: Bool {
    if case .prefixes(_, _, let reconciler) = self { reconciler?.isBatch == true } else { false }
  }

  /// Returns the group of a key and the key's name within it, or nil if the key is not compared.
  func groupAndName(of key: Bytes) -> (group: Bytes, name: Bytes)? {
    switch self {
    case .allNodes, .node:
      guard key.hasPrefix(Self.nodesPrefix) else { return nil }
      let rest = key.dropFirst(Self.nodesPrefix.count)
      guard let end = rest.firstOffset(where: { $0 == Self.slash }) else { return nil }
      let name = rest.dropFirst(end + 1)
      return name.hasPrefix("grants/") ? nil : (rest.prefix(end), name)
    case .prefixes(let desired, let actual, let reconciler):
      if isBatch, key.hasPrefix(desired) { return (ReconcilerPrefixes.batchKey, key) }
      // If one prefix contains the other, a key belongs to the longer one.
      let prefix = [desired, actual, reconciler?.markers].compactMap(\.self).filter(key.hasPrefix)
        .max { $0.count < $1.count }
      return prefix.map { (key.dropFirst($0.count), $0) }
    }
  }

  /// Compares the entries of one group, which are given by their names within it.
  func diffRows(of group: Bytes, _ entries: [Bytes: KeyValue]) -> [DiffRow] {
    guard case .prefixes(let desired, let actual, let reconciler) = self else {
      return NodeDiff(node: group, entries: entries).rows
    }
    if entries.isEmpty { return [] }
    guard let reconciler else {
      return [DiffRow(key: group, desired: entries[desired], actual: entries[actual])]
    }
    let marker = entries[reconciler.markers]
    guard isBatch, group == ReconcilerPrefixes.batchKey else {
      return [
        DiffRow(key: group, desired: entries[desired], actual: entries[actual], marker: marker)
      ]
    }
    let inputs = entries.values.filter { $0.key.hasPrefix(desired) }
    return [DiffRow(batch: inputs, under: desired, actual: entries[actual], marker: marker)]
  }
}
