# The image has the static binary with its licenses, root certificates, and two folders that its user may write.
ARG GO_IMAGE=golang:1.27
FROM ${GO_IMAGE} AS build
WORKDIR /src
COPY . .
RUN deploy/container/assemble /image

# scripts/compose runs only this stage, on files that it has assembled itself.
FROM scratch
COPY --from=build /image/root /
COPY --from=build --chown=65532:65532 /image/data /data
USER 65532:65532
VOLUME /data
# Nobody reaches a container's loopback interface. Without a certificate or DAPPLE_HTTP_INSECURE, the node therefore exits with 2.
ENV DAPPLE_HTTP_HOST=0.0.0.0
EXPOSE 8080 7080
ENTRYPOINT ["/dapple"]
CMD ["serve"]
