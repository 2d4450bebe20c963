public import Base

/// The key `/network/drains/<pod's uid>`, which exists while a deleted pod waits for the proxies.
///
/// It is written after the records that remove the pod from its Services. A proxy that has applied
/// all changes up to this key has therefore dropped the pod, and acknowledges that in its
/// `ProxyReport`.
public enum EndpointDrainKey {
  public static let prefix = Bytes("/network/drains/")
}
