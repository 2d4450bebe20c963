import Base
import JSON

/// Hashes that detect whether a write has changed the recorded content of an object.
///
/// They use a secret seed in each process, so that a change cannot be hidden behind a collision.
struct ObjectContentHashes {
  /// The hashes of a stored value without its managed fields. If they are unchanged, so is the
  /// content, so most status updates need no parsing.
  struct Text: Equatable {
    let desiredState: Int
    /// The status is included only for pods and workloads. A status update of a custom resource
    /// without a status subresource is still detected, because it changes the generation.
    private let status: Int

    init(_ sections: ObjectTextSections, in collection: Bytes) {
      desiredState = sections.desiredStateHash
      status = HistoryContentFilter.hasPods(collection) ? sections.statusHash : 0
    }
  }

  let text: Text
  /// The hash of the desired state, independent of field order. It requires a parse, so it is nil
  /// until two versions differ in the text of their desired state.
  var desiredState: Int?
  let recordedStatus: Int
  let isFinished: Bool
  let isBeingDeleted: Bool

  init(text: Text, _ sections: ObjectTextSections, in collection: Bytes) {
    let object = sections.statusAndScalars
    self.text = text
    recordedStatus = Self.hash(of: UndoStatusFields(of: object, in: collection))
    isFinished = HistoryContentFilter.isFinished(object, in: collection)
    isBeingDeleted = object["metadata"]?["deletionTimestamp"]?.string != nil
  }

  static func desiredStateHash(of sections: ObjectTextSections) -> Int {
    hash(of: HistoryContentFilter.desiredStateFields(sections.desiredState))
  }

  static func hash(of value: some Hashable) -> Int {
    var hasher = Hasher()
    hasher.combine(value)
    return hasher.finalize()
  }
}
