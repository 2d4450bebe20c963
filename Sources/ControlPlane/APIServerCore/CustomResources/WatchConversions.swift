import Base
import Objects
import ReconcilerKit
import Schemas

/// The webhook conversion results for the objects that one watch is about to send.
struct WatchConversions: Sendable {
  private let custom: CustomKindVersion
  /// The converted values, by stored value.
  private var converted: [Bytes: Bytes] = [:]
  private var inFlight: (states: [ObjectAtRevision], conversion: ConversionWebhookCall)?

  /// The next objects or changes of a watch, as many as fit in one webhook call.
  struct Batch {
    private(set) var count = 0
    fileprivate var objectsAtRevision: [ObjectAtRevision] = []
    private var bytes = 0

    init(_ objects: ArraySlice<StoredObject>, _ scope: ListWatchScope) {
      for object in objects {
        guard !isFull else { break }
        count += 1
        if scope.selector.matches(object), let state = ObjectAtRevision(object) { add(state) }
      }
    }

    init(_ changes: some Sequence<CachedObjectChange>, _ scope: ListWatchScope) {
      for change in changes {
        guard !isFull else { break }
        count += 1
        guard scope.covers(change.key) else { continue }
        let versions = [change.new, change.old].compactMap { $0 }.filter {
          scope.selector.matches(change.key, $0.attributes)
        }
        // A selector on custom fields must be matched against both the old and the new object, so
        // both are converted. Otherwise only the one that is sent is converted.
        for version in scope.selector.fields.hasCustomFields ? versions[...] : versions.prefix(1) {
          add(ObjectAtRevision(change.key, version.value, revision: change.revision))
        }
      }
    }

    private var isFull: Bool {
      objectsAtRevision.count >= ConversionWebhookCall.objectsMax
        || bytes >= ConversionWebhookCall.bytesMax
    }

    private mutating func add(_ state: ObjectAtRevision) {
      objectsAtRevision.append(state)
      bytes += state.value.count
    }
  }

  /// Returns nil for a kind without a conversion webhook.
  init?(_ kind: Kind) {
    guard let custom = kind.custom, custom.definition.webhook != nil else { return nil }
    self.custom = custom
  }

  var isConverting: Bool { inFlight != nil }

  /// Returns the webhook call that is needed before the batch can be sent, or nil if none is.
  /// Discards the results of earlier batches.
  mutating func conversionRequest(
    for batch: Batch, in view: ClusterView, seed: UInt64
  ) throws(APIStatus) -> ShellRequest? {
    let needed = batch.objectsAtRevision.filter { $0.needsWebhook(for: custom) }
    let texts = Set(needed.map(\.value))
    converted = converted.filter { texts.contains($0.key) }
    let missing = needed.filter { converted[$0.value] == nil }
    guard !missing.isEmpty else { return nil }
    let conversion = try ConversionWebhookCall(missing, to: custom, in: view, seed: seed)
    inFlight = (missing, conversion)
    return conversion.shellRequest
  }

  mutating func record(_ shellResponse: ShellResponse) throws(APIStatus) {
    guard let (states, conversion) = inFlight.take() else { return }
    for (stored, state) in zip(
      states, try conversion.convertedObjectsAtRevision(states, in: shellResponse))
    {
      converted[stored.value] = state.value
    }
  }

  /// Returns an object of the last batch, converted to the watch's API version.
  func convertedObject(_ state: ObjectAtRevision) -> ObjectAtRevision {
    converted[state.value].map { ObjectAtRevision(state.key, $0, revision: state.revision) }
      ?? state
  }
}
