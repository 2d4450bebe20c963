"""Where Keelson may answer otherwise than etcd 3.4 or 3.5, and why. It follows etcd 3.6."""

DIFFERENCES = []


def difference(holds):
    DIFFERENCES.append(holds)
    return holds


def without(answer, *names):
    return {name: value for name, value in answer.items() if name not in names}


def explain(method, request, ours, theirs):
    """Returns the reason why two answers differ, or None where there is none."""
    return next((holds.__doc__ for holds in DIFFERENCES if holds(method, request, ours, theirs)), None)


@difference
def newer_fields(method, request, ours, theirs):
    """3.6 has further fields in the answers of Status and HashKV"""
    newer = {"Status": ["storageVersion", "dbSizeQuota"], "HashKV": ["hash_revision"]}
    return method in newer and without(ours, *newer[method]) == theirs


@difference
def token(method, request, ours, theirs):
    """3.6 ignores a token while authentication is off; older versions refuse it"""
    return request == "with a token" and theirs == {"error": "UNAUTHENTICATED: etcdserver: invalid auth token"}


@difference
def alarm_header(method, request, ours, theirs):
    """3.4 answers Alarm without a header"""
    return method == "Alarm" and without(ours, "header") == theirs


@difference
def first_error(method, request, ours, theirs):
    """of two errors in a Txn 3.6 tells the first; older versions look at all puts before any range"""
    return (method == "Txn" and "mvcc: required revision" in ours.get("error", "")
            and theirs.get("error", "").endswith(("key not found", "requested lease not found")))


@difference
def update_checked(method, request, ours, theirs):
    """3.6 checks the URLs of MemberUpdate; older versions take any text"""
    return method == "MemberUpdate" and request == ["no URL"] and "URLs are invalid" in ours.get("error", "")


@difference
def member_ids(method, request, ours, theirs):
    """etcd makes an id of the URLs and the second, so it names the id where URLs come twice within one"""
    return method == "MemberAdd" and "Peer URLs already" in ours.get("error", "") and "ID already" in theirs.get("error", "")


@difference
def hash_at_compaction(method, request, ours, theirs):
    """3.6 hashes at the very revision of a compaction; 3.4 calls that one compacted"""
    return (method == "HashKV" and ours.get("compact_revision") == str(request["revision"])
            and theirs.get("error", "").endswith("has been compacted"))
