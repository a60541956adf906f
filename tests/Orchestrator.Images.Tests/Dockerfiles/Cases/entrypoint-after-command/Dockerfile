FROM base
CMD ["a"]
ENTRYPOINT ["/bin/echo"]
