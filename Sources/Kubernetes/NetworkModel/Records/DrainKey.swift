public import Base

/// The key `/network/drains/<pod's uid>` stands while a deleted pod waits for the proxies.
///
/// It is written after the records that take the pod out of its Services. So a proxy whose kernel
/// holds everything up to this key has dropped the pod, and says so in its `ProxyReport`.
public enum DrainKey {
  public static let prefix = Bytes("/network/drains/")
}
