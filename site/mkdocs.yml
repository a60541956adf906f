# The manual as a site. `make site` builds it, and hooks.py adds the pages and their navigation.
site_name: Orchestrator
site_description: Orchestrator runs compose files on many machines, and keeps them running.
docs_dir: static
site_dir: ../out/site
# Links to files work on each web server, and below each path.
use_directory_urls: false
strict: true
hooks: [hooks.py]
extra_css: [manual.css]
extra: { generator: false }

theme:
  name: material
  # The theme would load its fonts from Google.
  font: false
  logo: src/Orchestrator.Web/Dashboard/icon.svg
  favicon: src/Orchestrator.Web/Dashboard/icon.svg
  features: [navigation.top, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: { icon: material/weather-night, name: Use dark colors }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: { icon: material/weather-sunny, name: Use light colors }

markdown_extensions:
  - sane_lists
  - tables
  - toc: { permalink: true, toc_depth: 3 }
  - pymdownx.highlight
  - pymdownx.superfences
