# A tag vVERSION builds the packages, the images and the chart, and attaches the files to a draft of the release.
# If HOME.conf names a registry, the images and the chart are pushed there with the secrets REGISTRY_USER and REGISTRY_PASSWORD.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The packages run on the Debian that builds them, and on later ones.
    container: debian:12
    steps:
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 ca-certificates curl git make
      - uses: actions/checkout@v4
      - name: Compare the tag with the file VERSION
        run: |
          if [[ $GITHUB_REF_NAME != "v$(cat VERSION)" ]]; then
            echo "The tag is $GITHUB_REF_NAME, but the file VERSION has $(cat VERSION)." >&2
            exit 1
          fi
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: scripts/install-toolchain
      - run: make package
      - run: scripts/deploy-tools helm && build/tools/helm package helm/pando -d build/package
      # The images get the programs of the packages. An archive keeps their permissions.
      - run: tar -cf build/shipped.tar -C build/shipped .
      - uses: actions/upload-artifact@v4
        with:
          name: build
          path: |
            build/package
            build/shipped.tar
  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: build
          path: build
      - name: Build the image, and those that stand in for ZooKeeper's during a move
        run: |
          mkdir build/image
          tar -xf build/shipped.tar -C build/image
          build() { docker build --build-arg BINARIES=prebuilt --build-arg "REVISION=$GITHUB_SHA" "$@" .; }
          build -t "pando:$(cat VERSION)"
          build -t "pando:$(cat VERSION)-zookeeper" --target zookeeper
          build -t "pando:$(cat VERSION)-bitnami" --target bitnami
      - name: Push the images and the chart
        env:
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          registry=$(scripts/home registry)
          if [[ -z $registry ]]; then
            echo "HOME.conf names no registry, so the images and the chart are not pushed."
            exit
          fi
          docker login "${registry%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
          for image in "pando:$(cat VERSION)"{,-zookeeper,-bitnami}; do
            docker tag "$image" "$registry/$image"
            docker push "$registry/$image"
          done
          helm push "build/package/pando-$(cat VERSION).tgz" "oci://$registry/charts"
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." build/package/*
