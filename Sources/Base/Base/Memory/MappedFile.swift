/// A memory-mapped file. Pages are loaded on access, and the system may evict them at any time.
///
/// The length is fixed. The bytes change if the file is corrupted, and remain if it is deleted.
public protocol MappedFile: AnyObject {
  /// The mapped bytes. They are valid as long as this object lives.
  @unsafe var bytes: UnsafeRawBufferPointer { get }
  /// Releases the resident pages. They are loaded again on the next access.
  func releasePages()
}
