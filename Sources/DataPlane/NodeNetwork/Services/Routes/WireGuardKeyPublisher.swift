import Base
import EtcdAPI
import EventLoop
import Linux
import NodeNetworkCore
import StoreClient

/// Keeps this node's WireGuard public key in the store. The key has no lease, because pod traffic
/// must continue while the proxy is stopped.
final class WireGuardKeyPublisher {
  private let node: String
  private let caller: StoreEffectExecutor
  private var stored: WireGuardKey?
  private var calls: UInt64 = 0
  private var lastCall: Instant?

  init(node: String, client: StoreClient, logger: Logger) {
    self.node = node
    caller = StoreEffectExecutor(client: client, logger: logger) { event in
      guard case .completed(_, .rejected(let status)) = event else { return }
      logger.warn(
        "the store rejected this node's WireGuard public key; check the store role \"node\"",
        ["key": WireGuardKey.storeKey(node).text, "reason": status.text])
    }
  }

  func apply(_ batch: NetworkChangeBatch) {
    if let keys = batch.wireGuardKeys { stored = keys[node] }
  }

  /// Writes the key unless the store has it. Call this after each sync, which retries failures.
  func publish(_ key: WireGuardKey) {
    let now = Machine.now()
    // Rate-limit writes. Otherwise, two proxies with the same node name would overwrite the key
    // continuously.
    guard key != stored, lastCall.map({ $0 + .seconds(1) <= now }) != false else { return }
    lastCall = now
    calls += 1
    let put = PutRequest(key: WireGuardKey.storeKey(node), value: Bytes(key.description))
    let request = TxnRequest(success: [RequestOp(request: .put(put))])
    caller.perform(.call(StoreCallID(calls), .txn(request)))
  }

  func close() { caller.close() }
}
