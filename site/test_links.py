import tempfile
import unittest
from pathlib import Path

from links import broken_links


def problems(html):
    with tempfile.TemporaryDirectory() as directory:
        site = Path(directory)
        (site / "docs").mkdir()
        (site / "index.html").write_text('<h2 id="install">Install</h2>')
        (site / "docs/page.html").write_text(f'<h1 id="top">Page</h1>{html}')
        return broken_links(site)


class LinkTests(unittest.TestCase):
    def test_links_to_files_headings_and_other_sites_are_accepted(self):
        for link in ["#top", "page.html", "../index.html#install", "https://example.com/#any"]:
            self.assertEqual([], problems(f'<a href="{link}">'))

    def test_a_link_needs_a_file_of_the_site(self):
        for link in ["index.html", "../../index.html", "/index.html", "../docs"]:
            self.assertEqual([f"docs/page.html: {link} leads to no file"], problems(f'<a href="{link}">'))

    def test_an_anchor_needs_a_heading_on_its_own_page(self):
        for link in ["#install", "../index.html#top"]:
            self.assertEqual([f"docs/page.html: {link} leads to no heading"], problems(f'<a href="{link}">'))

    def test_nothing_is_loaded_from_another_host(self):
        for html in ['<img src="https://example.com/a.png">', '<link href="//example.com/font.css">']:
            self.assertIn("another host", problems(html)[0])
