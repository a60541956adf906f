"""Checks the links of a finished site."""
import posixpath
from html.parser import HTMLParser
from urllib.parse import unquote, urlsplit


class Page(HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.anchors, self.links = set(), set()
        self.feed(path.read_text())

    def handle_starttag(self, tag, attrs):
        for name, value in attrs:
            if name == "id":
                self.anchors.add(value)
            elif name in ("href", "src"):
                self.links.add((tag, value))


def broken_links(site):
    """Returns a sentence for each link without a target, and for each file that a page loads from another host."""
    files = {path.relative_to(site).as_posix() for path in site.rglob("*") if path.is_file()}
    pages = {name: Page(site / name) for name in files if name.endswith(".html")}
    return sorted(
        f"{name}: {link} {problem}"
        for name, page in pages.items()
        for tag, link in page.links
        if (problem := problem_of(tag, urlsplit(link), name, files, pages))
    )


def problem_of(tag, link, page, files, pages):
    if link.scheme or link.netloc:
        return None if tag == "a" else "is loaded from another host; put the file into docs/"
    target = posixpath.normpath(posixpath.join(posixpath.dirname(page), unquote(link.path))) if link.path else page
    if target not in files:
        return "leads to no file"
    if link.fragment and target in pages and unquote(link.fragment) not in pages[target].anchors:
        return "leads to no heading"
    return None
