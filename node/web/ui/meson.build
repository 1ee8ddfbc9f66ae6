# The pages are built only where tools/install-deps has fetched their libraries.
esbuild = find_program('esbuild', required: false)
web_pages = []
if esbuild.found() and import('fs').is_dir('node_modules')
  web_assets = meson.project_build_root() / 'node/web/assets'
  web_pages = custom_target('web-pages', output: 'pages.stamp', depfile: 'pages.d', build_by_default: true,
    command: [files('bundle'), esbuild.full_path(), web_assets, '@OUTPUT@', '@DEPFILE@'])
  install_subdir(web_assets, install_dir: get_option('datadir') / 'essaim/web', strip_directory: true)
endif
